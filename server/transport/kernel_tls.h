#pragma once

#include "auth/tls/send_key.h"

namespace muir::server {

// Returns whether the kernel can encrypt TLS records (the module `tls`).  Asks the kernel once.
bool kernel_has_tls();

// Lets the kernel encrypt all that is sent on the socket from now on.  If it returns false, the socket works as before.
bool encrypt_in_kernel(int fd, const auth::SendKey& key);

// Sends the alert close_notify on such a socket, if there is room for it.
void send_close_notify(int fd);

}  // namespace muir::server
