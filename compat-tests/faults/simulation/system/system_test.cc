// test compat/simulation/system tier=deep seconds=300 cpus=1: {build}/simulated_system_test

// Tests the simulated system through the C library, as the product uses it.
#include <future>
#include <mutex>
#include <set>
#include <thread>

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include "compat-tests/faults/simulation/system/process.h"
#include "compat-tests/faults/simulation/system/socket.h"
#include "wire/base/process_singleton.h"

namespace muir::simulation {
namespace {

thread_local std::string of_thread = "initial";

class SimulatedSystem : public testing::Test {
 protected:
  SimulatedSystem() { server.disks["data"] = disk; }

  static Process& start(Machine& machine, std::function<void()> main) {
    return Process::start(machine, "test", [main = std::move(main)] { return main(), 0; });
  }

  void run(std::function<void()> main) {
    const Process& process = start(server, std::move(main));
    scheduler().run();
    EXPECT_FALSE(process.is_running());
  }

  static int wait_for(int descriptor, short event) {
    pollfd watched{descriptor, event};
    ::poll(&watched, 1, -1);
    return descriptor;
  }

  int open_socket(int (*bind_or_connect)(int, const sockaddr*, socklen_t)) const {
    const sockaddr_in address{AF_INET, htons(80), {htonl(server.address)}};
    const int descriptor = ::socket(AF_INET, SOCK_STREAM, 0);
    bind_or_connect(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address);
    return descriptor;
  }

  // Returns the server's end of a connection, and runs `use` with the other end in a process of the client.
  int accept_client(const std::function<void(int)>& use) {
    const int listener = open_socket(::bind);
    ::listen(listener, 1);
    start(client, [this, use] { use(wait_for(open_socket(::connect), POLLOUT)); });
    return ::accept4(wait_for(listener, POLLIN), nullptr, nullptr, 0);
  }

  static std::string read_to_end(int descriptor) {
    std::string text;
    for (char byte = 0; ::recv(wait_for(descriptor, POLLIN), &byte, 1, 0) == 1;) text += byte;
    return text;
  }

  Machine& server = network().add_machine("server");
  Machine& client = network().add_machine("client");
  std::shared_ptr<Disk> disk = std::make_shared<Disk>();
};

TEST_F(SimulatedSystem, AFutureWaitsInSimulatedTime) {
  run([] {
    const auto began = std::chrono::steady_clock::now();
    auto done = std::async(std::launch::async, [] { std::this_thread::sleep_for(24h); });
    EXPECT_EQ(done.wait_for(1h), std::future_status::timeout);
    done.get();
    EXPECT_EQ((std::chrono::steady_clock::now() - began) / 1h, 24);
  });
}

TEST_F(SimulatedSystem, AMutexBlocksWhileItsOwnerSleeps) {
  run([] {
    std::mutex mutex;
    std::string order;
    std::unique_lock lock(mutex);
    std::thread other([&] {
      const std::lock_guard second(mutex);
      order += "b";
    });
    sleep_for(1s);
    order += "a";
    lock.unlock();
    other.join();
    EXPECT_EQ(order, "ab");
  });
}

TEST_F(SimulatedSystem, ThreadsAndProcessesHaveTheirOwnVariables) {
  run([this] {
    of_thread = process_singleton<std::string>() = "changed";
    std::thread([] { EXPECT_EQ(of_thread + process_singleton<std::string>(), "initialchanged"); }).join();
    start(server, [] { EXPECT_EQ(process_singleton<std::string>(), ""); }).wait_for_exit();
    EXPECT_EQ(of_thread, "changed");
  });
}

TEST_F(SimulatedSystem, AKilledProcessRunsNoDestructor) {
  run([this] {
    const auto shared = std::make_shared<int>();
    Process& process = start(server, [&shared] {
      const std::shared_ptr<const int> copy = shared;
      sleep_for(2s);
    });
    sleep_for(1s);
    process.kill();
    sleep_for(5s);
    EXPECT_EQ(shared.use_count(), 2);
  });
}

TEST_F(SimulatedSystem, BytesOfAnEndedProcessArriveAfterACut) {
  run([this] {
    int& cuts = network().link(client, server).cuts;
    const int descriptor = accept_client([&](int own) {
      cuts = 1;
      ::send(own, "late", 4, 0);
    });
    sleep_for(10s);
    char byte = 0;
    EXPECT_EQ(::recv(descriptor, &byte, 1, 0), -1);
    cuts = 0;
    EXPECT_EQ(read_to_end(descriptor), "late");
  });
}

TEST_F(SimulatedSystem, AHalfOpenConnectionIsResetOnlyWhenItIsUsed) {
  run([this] {
    const int descriptor = accept_client([](int own) { this_process().descriptors.find<Socket>(own)->abort(0); });
    pollfd watched{descriptor, POLLIN};
    EXPECT_EQ(::poll(&watched, 1, 60'000), 0);
    ::send(descriptor, "?", 1, 0);
    EXPECT_EQ(read_to_end(descriptor), "");
    EXPECT_EQ(errno, ECONNRESET);
  });
}

TEST_F(SimulatedSystem, APowerCutLosesOnlyWhatWasNotSynced) {
  run([this] {
    std::set<std::string> outcomes;
    for (int round = 0; round < 300; ++round) {
      const int file = ::open("/data/file", O_CREAT | O_TRUNC | O_RDWR, 0600);
      EXPECT_TRUE(::write(file, "ab", 2) == 2 && ::fdatasync(file) == 0 && ::write(file, "cd", 2) == 2);
      disk->lose_power();
      outcomes.insert(disk->find("file")->contents.cached());
    }
    EXPECT_EQ(outcomes, (std::set<std::string>{"ab", "abc", "abcd", std::string("ab\0\0", 4)}));
  });
}

TEST_F(SimulatedSystem, ARenameNeedsASyncOfItsDirectory) {
  run([this] {
    std::set<std::pair<bool, std::string>> outcomes;
    for (int round = 0; round < 100; ++round) {
      const bool syncs = round % 2 == 0;
      ::unlink("/data/new");
      ::close(::open("/data/old", O_CREAT, 0600));
      disk->sync_all();
      ::rename("/data/old", "/data/new");
      if (syncs) ::fsync(::open("/data", O_DIRECTORY));
      disk->lose_power();
      for (const auto& [name, file] : disk->files()) outcomes.emplace(syncs, name);
    }
    EXPECT_EQ(outcomes, (decltype(outcomes){{false, "new"}, {false, "old"}, {true, "new"}}));
  });
}

}  // namespace
}  // namespace muir::simulation
