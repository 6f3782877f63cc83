#pragma once

#include "compat-tests/faults/simulation/process.h"

// Cluster::ask(), for those who send requests.
namespace muir::simulation {

inline constexpr milliseconds kRequestTimeout{1500};

template <class Response>
Task<void> Cluster::respond(Cluster& cluster, std::size_t from, std::size_t to,
                            std::function<Task<std::optional<Response>>(Process&)> serve,
                            std::function<void(std::optional<Response>)> hear) {
  Process& process = *cluster.machines_[to].process;
  const std::optional<Response> response = co_await serve(process);
  if (process.is_ending()) co_return;
  cluster.network_.send(to, from, [hear, response] { hear(response); });
}

template <class Response>
void Cluster::ask(Sender from, std::size_t to, const std::function<Task<std::optional<Response>>(Process&)>& serve,
                  std::function<void(const std::optional<Response>&)> take) {
  const auto waiting = std::make_shared<std::function<void(const std::optional<Response>&)>>(std::move(take));
  const std::function<void(std::optional<Response>)> hear = [this, from,
                                                             waiting](const std::optional<Response>& response) {
    const auto taker = std::exchange(*waiting, nullptr);  // Later responses are ignored.
    if (taker) run_at(from, [taker, response] { taker(response); });
  };
  network_.after(kRequestTimeout, [hear] { hear(std::nullopt); });
  network_.send(from.machine, to, [this, from, to, serve, hear] {
    if (!is_running(to)) return network_.send(to, from.machine, [hear] { hear(std::nullopt); });
    run_at({to, machines_[to].life}, [this, from, to, serve, hear] {
      machines_[to].process->shard().tasks().spawn("serve", respond<Response>(*this, from.machine, to, serve, hear));
    });
  });
}

}  // namespace muir::simulation
