// Parses any bytes as a file of users and as a request, and decides about the request.
#include <cstdint>
#include <string>

#include "server/admin/http/admission.h"
#include "server/admin/http/client_address.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace muir::server;
  const std::string text(reinterpret_cast<const char*>(data), size);
  static_cast<void>(AdminUsers::parse(text));
  for (std::string bytes :
       {text, "GET http://" + text + " HTTP/1.1\r\n\r\n", "GET / HTTP/1.1\r\nAccept-Encoding: " + text + "\r\n\r\n",
        "GET / HTTP/1.1\r\nX-Forwarded-For: " + text + "\r\n\r\n"}) {
    HttpRequestParser parser;
    const auto state = parser.parse(bytes);
    static_cast<void>(parser.expects_continue());
    if (state != HttpRequestParser::State::complete) continue;
    ReceivedRequest received = parser.take();
    received.request.peer = "10.0.0.1";
    find_client_address(received, {*IpNetwork::parse("10.0.0.0/8")});
    static_cast<void>(admit(received, AdminSettings(), AdminUsers()));
  }
  return 0;
}
