#include "server/cli/bench/bench_command.h"

#include <map>

#include <fmt/format.h>

#include "server/cli/bench/handshakes.h"
#include "server/cli/bench/idle_connections.h"
#include "server/cli/bench/load_report.h"
#include "server/cli/bench/load_run.h"
#include "server/cli/bench/start_up.h"
#include "server/cli/bench/workload.h"
#include "server/cli/command_line/compression_option.h"
#include "server/cli/target/cluster_target.h"

namespace muir::server {
namespace {

const std::map<std::string, Workload::Mode> kModes{
    {"produce", Workload::Mode::produce}, {"fetch", Workload::Mode::fetch}, {"both", Workload::Mode::both}};
const std::map<std::string, std::int16_t> kAcks{{"1", 1}, {"all", -1}, {"-1", -1}};

double fractional_ms(std::chrono::nanoseconds time) { return std::chrono::duration<double, std::milli>(time).count(); }

}  // namespace

struct BenchCommand::Options {
  Workload workload;
  double duration_seconds = 10;
  double warmup_seconds = 0;
  std::int32_t idle = 0;
  ClusterOptions cluster;
  bool handshakes = false;
  bool resumes = false;
  bool as_json = false;
  bool times_start_up = false;
  std::vector<std::string> broker_command;

  ClientResult<> hold_idle(const Dialer& dialer) const;
  ClientResult<> shake_hands(const Dialer& dialer) const;
  ClientResult<> time_start_up() const;
  ClientResult<> load(const Dialer& dialer) const;
};

BenchCommand::BenchCommand(const Command& program)
    : options_(std::make_unique<Options>()),
      command_(program.add_command("bench", "Run a load test against a broker")) {
  Workload& workload = options_->workload;
  options_->cluster.add_to(command_, workload.bootstrap, "-b,--bootstrap-server,--bootstrap").take_last();
  command_.add_choice("-m,--mode", workload.mode, kModes, "{produce,fetch,both}", "What to measure; default: produce");
  command_.add("-t,--topic", workload.topic, "Topic to use").show_default();
  command_.add("--create-topic", workload.create_partitions, "Create the topic with this many partitions");
  command_.add_flag("--delete-topic", workload.deletes_topic, "Delete the topic after a successful test");
  command_.add("--replication-factor", workload.replication_factor, "Replicas per partition of a created topic")
      .show_default();
  command_.add("-c,--connections", workload.connections, "Number of connections").show_default();
  command_.add("--fetch-connections", workload.fetch_connections,
               "Number of consumer connections in mode both; default: one per partition");
  command_.add("--in-flight", workload.in_flight, "Maximum number of requests in flight per connection").show_default();
  command_.add("-r,--rate", workload.rate, "Requests per second, on a fixed schedule; default: as many as possible");
  command_.add("-d,--duration", options_->duration_seconds, "Seconds to measure").show_default();
  command_.add("-w,--warmup", options_->warmup_seconds, "Seconds to run before the measurement");
  command_.add("-n,--records", workload.records, "Stop after this many records");
  command_.add("-s,--record-size", workload.record_bytes, "Size of a record's value in bytes").show_default();
  command_.add("--records-per-request", workload.records_per_request, "Records per Produce request").show_default();
  command_.add("-k,--keys", workload.keys, "Number of different keys; default: records have no key");
  command_.add("--compressible", workload.compressible, "Compressible share of the payload, from 0 to 1")
      .show_default();
  add_compression_option(command_, workload.compression);
  command_.add_choice("-a,--acks", workload.acks, kAcks, "{1,all}", "Acknowledgements to wait for; default: 1");
  command_.add_flag("--idempotent", workload.idempotent, "Make each connection an idempotent producer");
  command_.add("--fetch-max-bytes", workload.fetch_max_bytes, "Maximum size of a partition's data and of a response")
      .show_default();
  command_.add("--fetch-min-bytes", workload.fetch_min_bytes, "Minimum size of a response's data").show_default();
  command_.add("--fetch-max-wait-ms", workload.fetch_wait_ms, "Maximum wait for the minimum size").show_default();
  command_.add("--cpu-of", workload.cpu_of,
               "File with the broker's CPU time: cpuacct.usage, cpu.stat or /proc/PID/stat");
  command_.add_flag("--handshakes", options_->handshakes,
                    "Measure only TLS handshakes, with one thread per connection");
  command_.add_flag("--resume", options_->resumes, "With --handshakes: resume the previous TLS session");
  command_.add("--idle", options_->idle, "Only hold this many idle connections for the duration");
  command_.add_flag("--start-up", options_->times_start_up,
                    "Measure the time from the start of COMMAND to its first acknowledgement");
  command_.add("COMMAND", options_->broker_command, "With --start-up: the broker's command, after --");
  add_output_option(command_, options_->as_json);
  command_.add_flag("--json", options_->as_json, "Print a JSON object on one line instead of a table");
  command_.set_example("muir bench -t load --create-topic 8 -c 16 -d 30");
  command_.set_action([this] { return run(); });
}

BenchCommand::~BenchCommand() = default;

ClientResult<> BenchCommand::Options::hold_idle(const Dialer& dialer) const {
  const auto held = hold_idle_connections(workload.bootstrap, dialer, idle, workload.duration);
  return held;
}

ClientResult<> BenchCommand::Options::shake_hands(const Dialer& dialer) const {
  if (!dialer.has_tls()) return client_error("--handshakes needs a --command-config with TLS");
  const auto report = measure_handshakes(workload, dialer, resumes);
  if (!report) return report.error();
  const double elapsed = fractional_ms(report->elapsed) / 1000;
  const double cpu = fractional_ms(report->broker_cpu) / 1000;
  if (as_json) {
    fmt::print("{{\"handshakes\": {}, \"resumed\": {}, \"elapsed_seconds\": {:.3f}, \"broker_cpu_seconds\": {:.6f}}}\n",
               report->handshakes, report->resumed, elapsed, cpu);
    return {};
  }
  fmt::print("{} handshakes, {} of them resumed, in {:.2f} s, {:.0f} per second", report->handshakes, report->resumed,
             elapsed, static_cast<double>(report->handshakes) / elapsed);
  if (cpu > 0)
    fmt::print("; {:.0f} per second of the broker's CPU time", static_cast<double>(report->handshakes) / cpu);
  fmt::print("\n");
  return {};
}

ClientResult<> BenchCommand::Options::time_start_up() const {
  if (broker_command.empty()) return client_error("--start-up needs the broker's command, after --");
  const auto timed = measure_start_up(broker_command, workload);
  if (!timed) return timed.error();
  const double connection = fractional_ms(timed->to_connection);
  const double acknowledgement = fractional_ms(timed->to_acknowledgement);
  fmt::print(fmt::runtime(as_json ? "{{\"to_connection_ms\": {:.3f}, \"to_acknowledgement_ms\": {:.3f}}}\n"
                                  : "first connection after {:.1f} ms, first acknowledged record after {:.1f} ms\n"),
             connection, acknowledgement);
  return {};
}

ClientResult<> BenchCommand::Options::load(const Dialer& dialer) const {
  auto client = BrokerClient::connect_to_any(workload.bootstrap, dialer);
  if (!client) return client.error();
  auto topic = prepare_topic(*client, workload);
  if (!topic) return topic.error();
  LoadRun run(workload, *topic, dialer);
  const auto report = run.run(client->versions(), *client);
  if (!report) return report.error();
  if (workload.deletes_topic) {
    const auto deleted = delete_topic(*client, *topic);
    if (!deleted) return deleted;
  }
  fmt::print("{}{}", as_json ? to_json(workload, *report) : to_text(workload, *report), as_json ? "\n" : "");
  return {};
}

int BenchCommand::run() const {
  Workload& workload = options_->workload;
  workload.duration = std::chrono::milliseconds(static_cast<std::int64_t>(options_->duration_seconds * 1000));
  workload.warmup = std::chrono::milliseconds(static_cast<std::int64_t>(options_->warmup_seconds * 1000));
  const auto target = ClusterTarget::resolve_and_warn(options_->cluster);
  if (target && target->is_named()) workload.bootstrap = target->bootstrap_servers();
  auto done = target ? workload.check() : ClientResult<>(target.error());
  // A profile must not put load on a cluster unnoticed.
  if (done && !options_->times_start_up && (workload.deletes_topic || !target->profile().empty()))
    done = target->print_identity();
  if (done) {
    if (options_->handshakes) {
      done = options_->shake_hands(target->dialer());
    } else if (options_->idle > 0) {
      done = options_->hold_idle(target->dialer());
    } else if (options_->times_start_up) {
      done = options_->time_start_up();
    } else {
      done = options_->load(target->dialer());
    }
  }
  if (done) return 0;
  fmt::print(stderr, "muir bench: {}\n", done.error().message);
  return 1;
}

}  // namespace muir::server
