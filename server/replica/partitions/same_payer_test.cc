#include "server/replica/partitions/same_payer.h"

#include <gtest/gtest.h>

#include "storage/log/files/append_queue.h"
#include "wire/base/task_group.h"

namespace muir::server {
namespace {

struct Request {
  Completion<bool> written;
  CpuAccountPtr account = CpuAccount::create();
  CpuAccount* in_turn = nullptr;  // Who paid then.
  CpuAccount* after = nullptr;
};

Task<void> write(storage::AppendQueue& queue, Request& request) {
  const SamePayer payer;
  const auto turn = co_await queue.turn();
  payer.enter();
  request.in_turn = CpuAccount::current();
  co_await request.written;
}

Task<void> serve(storage::AppendQueue& queue, Request& request) {
  co_await write(queue, request);
  request.after = CpuAccount::current();
}

TEST(SamePayer, EachRequestIsPaidByItsOwnClientWhenATurnPassesOn) {
  storage::AppendQueue queue;
  Request first, second;
  TaskGroup tasks;
  for (Request* request : {&first, &second}) {
    CpuAccount::enter(request->account);
    tasks.spawn("request", serve(queue, *request));
  }
  for (Request* request : {&first, &second}) {
    CpuAccount::enter(request->account);
    request->written.complete(true);
  }
  CpuAccount::leave();

  for (Request* request : {&first, &second}) {
    EXPECT_EQ(request->in_turn, request->account);
    EXPECT_EQ(request->after, request->account);
  }
}

}  // namespace
}  // namespace muir::server
