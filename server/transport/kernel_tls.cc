#include "server/transport/kernel_tls.h"

#include <array>
#include <cerrno>
#include <cstring>

#include <linux/tls.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

namespace muir::server {
namespace {

constexpr unsigned char kAlertRecord = 21;

bool attach_tls_layer(int fd) { return ::setsockopt(fd, IPPROTO_TCP, TCP_ULP, "tls", sizeof "tls") == 0; }

// The kernel calls the first bytes of the IV the salt.  ChaCha20 has none.
template <class CryptoInfo>
bool set_key(int fd, std::uint16_t cipher_type, const auth::SendKey& key) {
  CryptoInfo crypto{};
  crypto.info = {TLS_1_3_VERSION, cipher_type};
  std::memcpy(crypto.key, key.key.data(), sizeof crypto.key);
  std::memcpy(crypto.salt, key.iv.data(), sizeof crypto.salt);
  std::memcpy(crypto.iv, key.iv.data() + sizeof crypto.salt, sizeof crypto.iv);
  store_big_endian(reinterpret_cast<std::byte*>(crypto.rec_seq), key.sequence);
  const bool is_set = ::setsockopt(fd, SOL_TLS, TLS_TX, &crypto, sizeof crypto) == 0;
  ::explicit_bzero(&crypto, sizeof crypto);
  return is_set;
}

}  // namespace

// A kernel with TLS refuses a socket that is not connected; one without it does not know the name.
bool kernel_has_tls() {
  static const bool has_tls = [] {
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) return false;
    const bool is_known = attach_tls_layer(fd) || errno == ENOTCONN;
    ::close(fd);
    return is_known;
  }();
  return has_tls;
}

bool encrypt_in_kernel(int fd, const auth::SendKey& key) {
  if (!attach_tls_layer(fd)) return false;
  switch (key.cipher) {
    case auth::SendKey::Cipher::aes_128_gcm:
      return set_key<tls12_crypto_info_aes_gcm_128>(fd, TLS_CIPHER_AES_GCM_128, key);
    case auth::SendKey::Cipher::aes_256_gcm:
      return set_key<tls12_crypto_info_aes_gcm_256>(fd, TLS_CIPHER_AES_GCM_256, key);
    case auth::SendKey::Cipher::chacha20_poly1305:
      return set_key<tls12_crypto_info_chacha20_poly1305>(fd, TLS_CIPHER_CHACHA20_POLY1305, key);
  }
  return false;
}

void send_close_notify(int fd) {
  std::array<unsigned char, 2> alert{1, 0};  // The level "warning", and close_notify.
  iovec piece{alert.data(), alert.size()};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof kAlertRecord)> control{};
  msghdr message{};
  message.msg_iov = &piece;
  message.msg_iovlen = 1;
  message.msg_control = control.data();
  message.msg_controllen = control.size();
  cmsghdr* const record_type = CMSG_FIRSTHDR(&message);
  record_type->cmsg_level = SOL_TLS;
  record_type->cmsg_type = TLS_SET_RECORD_TYPE;
  record_type->cmsg_len = CMSG_LEN(sizeof kAlertRecord);
  *CMSG_DATA(record_type) = kAlertRecord;
  static_cast<void>(::sendmsg(fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL));
}

}  // namespace muir::server
