#include "server/transport/refusal.h"

#include <string>
#include <string_view>

namespace muir::server {
namespace {

using wire::ErrorCode;

class RefusalCategory final : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "refusal"; }
  std::string message(int value) const override {
    const auto code = static_cast<ErrorCode>(value);
    std::string text(wire::name(code));
    if (code == ErrorCode::INCONSISTENT_CLUSTER_ID)
      text +=
          ": this node was formatted for another cluster: compare cluster.id in meta.properties with the controllers'";
    if (code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED)
      text +=
          ": the principal of this node lacks the permission CLUSTER_ACTION: add it to super.users of the controllers";
    return text;
  }
};

}  // namespace

Error refusal_error(ErrorCode code) {
  static const RefusalCategory category;
  return {static_cast<int>(code), category};
}

}  // namespace muir::server
