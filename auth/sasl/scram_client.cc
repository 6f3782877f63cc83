#include "auth/sasl/scram_client.h"

#include <charconv>
#include <map>
#include <memory>
#include <mutex>

#include "auth/sasl/digest.h"
#include "wire/base/process_singleton.h"
#include "wire/codec/base64.h"

namespace muir::auth {
namespace {

// A server that is not the user's broker could ask for so few iterations that the proof gives the password away, or for
// so many that the client computes for minutes.
constexpr std::int32_t kClientIterationsMax = 1'000'000;
constexpr std::size_t kSaltedPasswordsMax = 256;
constexpr std::size_t kChallengeBytesMax = 4'096;

// Used from every thread.  Logins that begin together wait for one computation.
class SaltedPasswords {
 public:
  OwnedBytes get(Digest digest, std::string_view password, ByteView salt, std::int32_t iterations) {
    const std::string input = std::to_string(iterations) + "," + wire::to_base64(salt) + "," + std::string(password);
    const std::shared_ptr<Entry> entry = find(std::string(as_text(hash(digest, as_bytes(input)))));
    const std::scoped_lock lock(entry->mutex);
    if (entry->salted.empty()) entry->salted = pbkdf2(digest, password, salt, iterations);
    return entry->salted;
  }

 private:
  struct Entry {
    std::mutex mutex;
    OwnedBytes salted;
  };

  std::shared_ptr<Entry> find(const std::string& key) {
    const std::scoped_lock lock(mutex_);
    if (entries_.size() == kSaltedPasswordsMax && !entries_.contains(key)) entries_.clear();
    std::shared_ptr<Entry>& entry = entries_[key];
    if (!entry) entry = std::make_shared<Entry>();
    return entry;
  }

  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<Entry>> entries_;
};

// Removes the first attribute of a message.  Returns its value, or an empty text if it does not begin with `name`.
std::string_view take_attribute(std::string_view& message, std::string_view name) {
  const std::string_view attribute = message.substr(0, message.find(','));
  message.remove_prefix(std::min(attribute.size() + 1, message.size()));
  return attribute.starts_with(name) ? attribute.substr(name.size()) : std::string_view();
}

}  // namespace

ScramClient::ScramClient(ScramMechanism mechanism, std::string_view user, std::string password, std::string nonce)
    : mechanism_(mechanism), password_(std::move(password)), nonce_(std::move(nonce)), first_bare_("n=") {
  for (const char letter : user) {
    if (letter == ',' || letter == '=') {
      first_bare_ += letter == ',' ? "=2C" : "=3D";
    } else {
      first_bare_ += letter;
    }
  }
  first_bare_ += ",r=" + nonce_;
}

BasicResult<OwnedBytes, std::string> ScramClient::respond(std::string_view challenge) {
  std::string_view rest = challenge;
  if (expected_) {
    if (equal_in_constant_time(as_bytes(take_attribute(rest, "")), as_bytes(*expected_))) return OwnedBytes();
    return std::string("the server cannot prove that it knows the user");
  }
  const std::string_view nonce = take_attribute(rest, "r=");
  const auto salt = wire::from_base64(take_attribute(rest, "s="));
  const std::string_view count = take_attribute(rest, "i=");
  if (challenge.size() > kChallengeBytesMax || !nonce.starts_with(nonce_) || nonce == nonce_ || !salt || salt->empty())
    return std::string("the first message of the server is malformed");
  std::int32_t iterations = 0;
  const char* const end = std::from_chars(count.data(), count.data() + count.size(), iterations).ptr;
  if (end != count.data() + count.size() || iterations < kScramIterationsMin || iterations > kClientIterationsMax)
    return std::string("the server asks for a number of iterations that is not safe");

  const Digest digest = digest_of(mechanism_);
  const OwnedBytes salted = process_singleton<SaltedPasswords>().get(digest, password_, *salt, iterations);
  const ScramCredential keys = scram_credential(mechanism_, ByteView(salted), *salt, iterations);
  std::string response = "c=biws,r=" + std::string(nonce);
  const std::string signed_text = first_bare_ + "," + std::string(challenge) + "," + response;
  OwnedBytes proof = hmac(digest, salted, as_bytes("Client Key"));
  const OwnedBytes signature = hmac(digest, keys.stored_key, as_bytes(signed_text));
  for (std::size_t i = 0; i < proof.size(); ++i) proof[i] ^= signature[i];
  expected_ = "v=" + wire::to_base64(hmac(digest, keys.server_key, as_bytes(signed_text)));
  response += ",p=" + wire::to_base64(proof);
  return OwnedBytes(as_bytes(response).begin(), as_bytes(response).end());
}

}  // namespace muir::auth
