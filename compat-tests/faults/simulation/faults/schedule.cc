#include "compat-tests/faults/simulation/faults/schedule.h"

#include <set>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {
namespace {

constexpr Duration kHealingMax = 120s;
constexpr Duration kFillingTime = 5s;  // The logs get some segments before the first loss.

std::vector<FaultKind> draw_kinds(Random& random) {
  const std::vector<FaultKind> families[] = {process_faults(), network_faults(), disk_faults(), operations()};
  std::vector<FaultKind> kinds;
  for (int left = random.between(2, 7); left > 0; --left) kinds.push_back(random.pick(families[random.below(4)]));
  return kinds;
}

}  // namespace

Schedule Schedule::draw(Random random, const std::vector<FaultKind>& special) {
  std::vector<FaultKind> kinds = draw_kinds(random);
  for (int left = special.empty() ? 0 : random.between(1, 3); left > 0; --left) kinds.push_back(random.pick(special));
  Schedule schedule{.length = random.between(25s, 45s)};
  const Duration gap_max = random.one_of({3s, 6s, 6s, 12s, 30s});
  schedule.has_long_faults = gap_max == 30s;
  for (Duration after = random.between(0s, 4s); after < schedule.length;) {
    const FaultKind kind = random.pick(kinds);
    schedule.entries.push_back({static_cast<int>(schedule.entries.size()) + 1, after, kind, Random(random.next())});
    const Duration longest = random.one_of<Duration>({10ms, 300ms, gap_max, gap_max, gap_max, gap_max});
    after += schedule.has_long_faults ? 26s : random.between(0s, longest);
  }
  return schedule;
}

Schedule Schedule::draw_dense(Random random, const std::vector<FaultKind>& special) {
  std::vector<FaultKind> kinds = draw_kinds(random);
  for (const auto& family : {process_faults(), disk_faults(), special})
    if (!family.empty()) kinds.push_back(random.pick(family));
  Schedule schedule{.length = 50s, .has_short_faults = true};
  const Duration gap_max = random.one_of({1s, 2s, 3s});
  for (Duration after = 0s; after < schedule.length; after += random.between(0s, gap_max)) {
    const FaultKind kind = random.pick(kinds);
    schedule.entries.push_back({static_cast<int>(schedule.entries.size()) + 1, after, kind, Random(random.next())});
  }
  return schedule;
}

Schedule Schedule::draw_free(Random random, const std::vector<FaultKind>& special) {
  Schedule schedule = draw(random.branch("ordinary"), special);
  std::vector<FaultKind> kinds;
  for (int left = random.between(1, 4); left > 0; --left) {
    const auto family = random.percent(75) ? file_losses() : mistakes();
    kinds.push_back(random.pick(family));
  }
  for (Entry& entry : schedule.entries) {
    if (random.percent(50)) entry.kind = random.pick(kinds);
    entry.after += kFillingTime;
  }
  schedule.length += kFillingTime;
  schedule.has_short_faults = random.percent(50);
  return schedule;
}

void Schedule::run(Cluster& cluster) const {
  std::set<std::string> unfinished;
  for (const Entry& entry : entries) {
    const std::string title = *unfinished.insert(fmt::format("fault {}, {}", entry.number, entry.kind.name)).first;
    this_process().start_thread([&, title] {
      sleep_for(entry.after);
      Fault fault(cluster, entry.random, title);
      fault.is_long = has_long_faults;
      fault.is_short = has_short_faults;
      entry.kind.run(fault);
      unfinished.erase(title);
    });
  }
  sleep_for(length);
  note_in_timeline("healing");
  cluster.is_healing = true;
  if (!wait_until([&] { return unfinished.empty(); }, now() + kHealingMax))
    violation("operation hangs", *unfinished.begin());
}

}  // namespace muir::simulation
