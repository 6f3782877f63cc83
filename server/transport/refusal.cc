#include "server/transport/refusal.h"

#include <string>
#include <string_view>

namespace muir::server {
namespace {

using wire::ErrorCode;

std::string_view advice_for(ErrorCode code) {
  switch (code) {
    case ErrorCode::INCONSISTENT_CLUSTER_ID:
      return "this node was formatted for another cluster: compare cluster.id in meta.properties with the controllers'";
    case ErrorCode::CLUSTER_AUTHORIZATION_FAILED:
      return "the principal of this node lacks the permission CLUSTER_ACTION: add it to super.users of the controllers";
    default:
      return {};
  }
}

class RefusalCategory final : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "refusal"; }
  std::string message(int value) const override {
    const auto code = static_cast<ErrorCode>(value);
    std::string text(wire::name(code));
    if (const std::string_view advice = advice_for(code); !advice.empty()) text.append(": ").append(advice);
    return text;
  }
};

}  // namespace

Error refusal_error(ErrorCode code) {
  static const RefusalCategory category;
  return {static_cast<int>(code), category};
}

}  // namespace muir::server
