#include "server/runtime/service_manager.h"

#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <string>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace muir::server {
namespace {

// The socket of a service manager, with a name in the format of $NOTIFY_SOCKET.
class ServiceManager {
 public:
  explicit ServiceManager(const std::string& name) : socket_(::socket(AF_UNIX, SOCK_DGRAM, 0)) {
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    std::memcpy(address.sun_path, name.data(), name.size());
    if (name.front() == '@') address.sun_path[0] = '\0';
    const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
    EXPECT_EQ(::bind(socket_, reinterpret_cast<const sockaddr*>(&address), size), 0);
    ::setenv("NOTIFY_SOCKET", name.c_str(), 1);
  }
  ~ServiceManager() {
    ::unsetenv("NOTIFY_SOCKET");
    ::close(socket_);
  }
  ServiceManager(const ServiceManager&) = delete;
  ServiceManager& operator=(const ServiceManager&) = delete;

  std::string received() const {
    std::string text(100, '\0');
    const ssize_t size = ::recv(socket_, text.data(), text.size(), MSG_DONTWAIT);
    text.resize(size < 0 ? 0 : static_cast<std::size_t>(size));
    return text;
  }

 private:
  int socket_;
};

TEST(ServiceManagerNotification, IsSentToASocketInTheFileSystem) {
  const std::string path = ::testing::TempDir() + "muir-notify-" + std::to_string(::getpid());
  const ServiceManager manager(path);

  EXPECT_TRUE(notify_service_manager("READY=1"));

  EXPECT_EQ(manager.received(), "READY=1");
  std::filesystem::remove(path);
}

TEST(ServiceManagerNotification, IsSentToAnAbstractSocket) {
  const ServiceManager manager("@muir-notify-" + std::to_string(::getpid()));

  EXPECT_TRUE(notify_service_manager("STOPPING=1"));

  EXPECT_EQ(manager.received(), "STOPPING=1");
}

TEST(ServiceManagerNotification, IsOmittedWithoutAServiceManager) {
  ::unsetenv("NOTIFY_SOCKET");
  EXPECT_TRUE(notify_service_manager("READY=1"));
}

TEST(ServiceManagerNotification, FailsWithoutAReceiver) {
  for (const std::string& name : {std::string("/nowhere/notify"), std::string(200, 'a')}) {
    ::setenv("NOTIFY_SOCKET", name.c_str(), 1);
    EXPECT_FALSE(notify_service_manager("READY=1")) << name;
  }
  ::unsetenv("NOTIFY_SOCKET");
}

}  // namespace
}  // namespace muir::server
