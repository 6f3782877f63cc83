#include "server/replica/encryption/key_ring.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "server/replica/encryption/shred_requests.h"
#include "storage/disk/faulty_disk_testing.h"
#include "storage/disk/posix_disk.h"
#include "storage/encryption/keys_testing.h"
#include "storage/log/files/log_directory.h"

namespace muir::server {
namespace {

using namespace std::chrono_literals;
using storage::testing::key_text;
using storage::testing::test_key;
using ::testing::HasSubstr;

template <class Condition>
bool becomes_true(Condition condition) {
  const auto deadline = std::chrono::steady_clock::now() + 60s;
  while (!condition() && std::chrono::steady_clock::now() < deadline) std::this_thread::sleep_for(2ms);
  return condition();
}

// A directory for key files and key commands.
class Keys : public ::testing::Test {
 protected:
  Keys() : dir_(::testing::TempDir() + "keys-XXXXXX") { CHECK(::mkdtemp(dir_.data())); }
  ~Keys() override { std::filesystem::remove_all(dir_); }

  void write(const std::string& name, const std::string& text) const {
    std::ofstream(dir_ + "/new") << text;
    std::filesystem::rename(dir_ + "/new", dir_ + "/" + name);
  }
  EncryptionSettings files(std::chrono::milliseconds refresh = 1ms) const { return {dir_, {}, 60s, refresh}; }
  EncryptionSettings command(const std::string& script, std::chrono::milliseconds timeout = 60s) const {
    write("script", script);
    return {"", {"sh", dir_ + "/script"}, timeout, 1h};
  }
  std::string error_of(const EncryptionSettings& settings) const {
    return read_tenant_keys(settings, "acme").error().message;
  }

  std::string dir_;
  std::shared_ptr<KeyStatuses> statuses_ = std::make_shared<KeyStatuses>();
};

TEST_F(Keys, AFileHasAKeyOrNoneOrIsAnError) {
  EXPECT_EQ(read_tenant_keys(files(), "acme").value(), KeyList());
  write("acme.key", key_text('1'));
  EXPECT_EQ(read_tenant_keys(files(), "acme").value().at(0)->id(), test_key('1')->id());
  write("acme.key", "secret");
  EXPECT_EQ(error_of(files()), "the content of " + dir_ + "/acme.key is not a key of 64 hexadecimal digits");
  EXPECT_THAT(error_of({dir_ + "/unmounted"}), HasSubstr("is not a directory"));
}

TEST_F(Keys, ACommandGetsTheTenantAsOneArgument) {
  const auto settings = command("if [ $# = 1 ] && [ \"$1\" = 'a b;$c' ]; then echo " + key_text('1') + "fi");
  EXPECT_EQ(read_tenant_keys(settings, "a b;$c").value().at(0)->id(), test_key('1')->id());
  EXPECT_EQ(read_tenant_keys(settings, "other").value(), KeyList());
}

TEST_F(Keys, AFailureOfTheCommandIsNamed) {
  EXPECT_EQ(error_of(command("echo " + key_text('1') + "exit 3")), "sh ended with status 3");
  EXPECT_EQ(error_of(command("kill -9 $$")), "sh was ended by signal 9");
  EXPECT_EQ(error_of(command("sleep 600", 50ms)), "sh did not end within 50 ms");
  EXPECT_EQ(error_of(command("exec >&-; sleep 600", 50ms)), "sh did not end within 50 ms");
  EXPECT_EQ(error_of(command("yes")), "the output of sh is not a key of 64 hexadecimal digits");
  EXPECT_THAT(error_of({"", {dir_ + "/absent"}, 60s}), HasSubstr("failed to start"));
}

TEST_F(Keys, ASlotFollowsItsSource) {
  KeyRing ring(files(), {}, statuses_);
  const auto slot = ring.slot_of("acme");
  EXPECT_EQ(ring.slot_of("acme"), slot);
  EXPECT_FALSE(slot->get());
  for (const char digit : {'1', '2'}) {
    write("acme.key", key_text(digit));
    EXPECT_TRUE(becomes_true([&] { return slot->get(test_key(digit)->id()).has_value(); }));
  }
  std::filesystem::remove(dir_ + "/acme.key");
  EXPECT_TRUE(becomes_true([&] { return !slot->get(); }));
}

TEST_F(Keys, AKeyStaysWhileItsSourceFails) {
  auto settings = command("cd " + dir_ + "; echo >> runs; [ $(wc -l < runs) = 1 ] && echo " + key_text('1'));
  settings.refresh_interval = 1ms;
  write("runs", "");
  KeyRing ring(settings, {}, statuses_);
  const auto slot = ring.slot_of("acme");
  EXPECT_TRUE(becomes_true([&] { return std::filesystem::file_size(dir_ + "/runs") >= 3; }));
  EXPECT_TRUE(slot->get());
}

TEST_F(Keys, ACommandThatHangsDelaysNeitherOtherTenantsNorTheEnd) {
  KeyRing ring(command("[ $1 = slow ] && sleep 600; echo " + key_text('1'), 600s), {}, statuses_);
  const auto slow = ring.slot_of("slow"), other = ring.slot_of("other");
  EXPECT_TRUE(becomes_true([&] { return other->get().has_value(); }));
  EXPECT_FALSE(slow->get());
}

TEST_F(Keys, ARunningBrokerDropsOnlyADeletedKeyOnRequest) {
  write("acme.key", key_text('1'));
  EXPECT_FALSE(request_key_drop({dir_}, "acme", 60s).value());

  storage::PosixDisk disk;
  const auto lock = storage::lock_log_directory(disk, dir_).get();
  KeyRing ring(files(1h), {}, statuses_);
  const ShredRequests requests(ring, {dir_});
  const auto slot = ring.slot_of("acme");
  ASSERT_TRUE(becomes_true([&] { return slot->get().has_value(); }));
  const std::weak_ptr<const storage::TenantKey> key = slot->get().value();
  EXPECT_THAT(request_key_drop({dir_}, "acme", 500ms).error().message, HasSubstr("has not dropped the key"));
  EXPECT_TRUE(slot->get());

  std::filesystem::remove(dir_ + "/acme.key");
  EXPECT_TRUE(request_key_drop({dir_}, "acme", 60s).value());
  EXPECT_TRUE(key.expired());
}

TEST_F(Keys, AWrongKeyIsReportedAsSoonAsALogNeedsAnother) {
  write("acme.key", key_text('2'));
  KeyRing ring(files(1h), {}, statuses_);
  const auto slot = ring.slot_of("acme");
  ASSERT_TRUE(becomes_true([&] { return statuses_->of("acme").sufficient_key.starts_with("line 1"); }));
  const auto use = slot->use(test_key('1')->id());
  EXPECT_TRUE(becomes_true([&] { return statuses_->of("acme").problem == KeyStatus::Problem::wrong; }));
  EXPECT_EQ(statuses_->with_findings().size(), 1);
}

TEST_F(Keys, ARotationIncludesStrayPartitionsAndItsFilesEndWithThem) {
  const std::string stray = dir_ + "/acme_aes_orders-0.0123-stray", copy = dir_ + "/muir-keys.acme.copy";
  std::filesystem::create_directory(stray);
  write("meta.properties", "");
  write("acme.key", key_text('1') + key_text('2'));
  const KeyRing ring(files(), {dir_}, statuses_);
  ASSERT_TRUE(becomes_true([&] { return statuses_->of("acme").rotation_text().starts_with("line 2"); }));
  EXPECT_TRUE(std::filesystem::exists(copy));
  std::filesystem::remove(stray);
  EXPECT_TRUE(becomes_true([&] { return statuses_->of("acme") == KeyStatus{}; }));
  EXPECT_FALSE(std::filesystem::exists(copy));
}

TEST_F(Keys, NoKeyIsLostByAPowerCutAtAnyPointOfARotation) {
  bool is_finished = false;
  for (std::uint64_t point = 0; !is_finished; ++point) {
    ASSERT_LT(point, 1000);
    storage::FaultyDisk disk(point);
    const KeySources sources{files(), disk, {"/data"}};
    ASSERT_TRUE(disk.create_directory("/data").get());
    disk.put("/data/meta.properties", {});
    const auto start_with = [&](const std::string& text) {
      write("acme.key", text);
      return KeyLoader(sources, "acme").load(nullptr, {});
    };
    ASSERT_EQ(start_with(key_text('1') + key_text('2')).rotation_failure, "");
    disk.fail_from(disk.operations() + point / 4);
    is_finished = start_with(key_text('2') + key_text('3')).rotation_failure.empty();
    disk.heal();
    if (point % 2 == 0) disk.crash();  // Otherwise only the process has ended.
    ASSERT_TRUE(is_finished || start_with(key_text('2') + key_text('3')).rotation_failure.empty()) << point;
    disk.crash();
    EXPECT_TRUE(start_with(key_text('3')).key->includes(test_key('1')->id() + "," + test_key('2')->id())) << point;
  }
}

TEST_F(Keys, TheNumberOfKeysIsLimited) {
  std::string text;
  for (int i = 0; i < 64; ++i) text += key_text('1');
  write("acme.key", text);
  EXPECT_THAT(error_of(files()), HasSubstr("remove earlier keys"));

  WrappedKeys keys;
  while (keys.size() <= KeyFiles::kKeysMax) keys.insert({"a", std::to_string(keys.size()), "c"});
  storage::PosixDisk disk;
  EXPECT_THAT(KeyFiles(disk, {dir_}, "acme").save(keys, {}).failure, HasSubstr("more than 4096 keys"));
}

}  // namespace
}  // namespace muir::server
