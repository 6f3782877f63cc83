#include "compat-tests/protocol/fairness/bystander.h"

#include <chrono>
#include <filesystem>
#include <fstream>

#include "wire/record/batch_builder.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::compat {
namespace {

using Clock = std::chrono::steady_clock;

constexpr auto kPause = std::chrono::microseconds(500);

std::string first_line_of(const std::filesystem::path& file) {
  std::ifstream lines(file);
  std::string line;
  std::getline(lines, line);
  return line;
}

// Where the kernel tells how long the thread of the data shard has run.
std::string processor_time_of_shard() {
  const std::filesystem::path data = std::getenv("MUIR_DATA");
  const std::string pid = first_line_of(data.parent_path() / "broker.pid");
  for (const auto& task : std::filesystem::directory_iterator("/proc/" + pid + "/task"))
    if (first_line_of(task.path() / "comm") == "shard-0") return (task.path() / "schedstat").string();
  return {};
}

double processor_ms(const std::string& file) {
  std::ifstream numbers(file);
  std::int64_t nanoseconds = -1;
  numbers >> nanoseconds;
  EXPECT_GE(nanoseconds, 0) << "cannot read " << file;
  return static_cast<double>(nanoseconds) / 1e6;
}

double ms_since(Clock::time_point began) {
  return std::chrono::duration<double, std::milli>(Clock::now() - began).count();
}

}  // namespace

Bystander::Bystander(std::string topic) : topic_(std::move(topic)), processor_time_(processor_time_of_shard()) {
  wire::BatchBuilder builder({});
  EXPECT_TRUE(builder.append({.timestamp = 1'700'000'000'000, .value = as_bytes("small")}));
  records_ = *builder.build();
  thread_ = std::thread([this] { work(); });
  is_ready_.wait(false);
}

void Bystander::produce(RawConnection& connection) {
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 10'000;
  auto& topic = request.topic_data.emplace_back();
  topic.name = topic_;
  topic.partition_data.emplace_back().records = wire::Records::of(records_);
  wire::ProduceResponse response;
  connection.exchange(9, request, response);
  ASSERT_EQ(response.responses.size(), 1u);
  EXPECT_EQ(response.responses[0].partition_responses.at(0).error_code, ErrorCode::NONE);
}

void Bystander::work() {
  RawConnection connection;
  produce(connection);
  is_ready_ = true;
  is_ready_.notify_one();
  do {
    const double before = processor_ms(processor_time_);
    const Clock::time_point began = Clock::now();
    produce(connection);
    waits_.ms.push_back(ms_since(began));
    waits_.shard_ms_max = std::max(waits_.shard_ms_max, processor_ms(processor_time_) - before);
    std::this_thread::sleep_for(kPause);
  } while (!is_over_ && !::testing::Test::HasFatalFailure());
}

Waits Bystander::end() {
  is_over_ = true;
  if (thread_.joinable()) thread_.join();
  std::sort(waits_.ms.begin(), waits_.ms.end());
  return waits_;
}

}  // namespace muir::compat
