#include "server/config/files/iso_duration.h"

#include <algorithm>
#include <cctype>

#include <re2/re2.h>

namespace muir::server {
namespace {

double milliseconds_of_unit(char unit) {
  switch (std::toupper(static_cast<unsigned char>(unit))) {
    case 'D':
      return 86'400'000;
    case 'H':
      return 3'600'000;
    case 'M':
      return 60'000;
    case 'S':
      return 1000;
    default:
      return 0;
  }
}

}  // namespace

bool is_iso_duration(std::string_view text) {
  static const re2::RE2 kDuration(
      R"((?i)\+?P(?:\+?[0-9]+D)?(?:T(?:\+?[0-9]+H)?(?:\+?[0-9]+M)?(?:\+?[0-9]+(?:[.,][0-9]{0,9})?S)?)?)");
  const re2::StringPiece piece(text.data(), text.size());
  const char last = text.empty() ? 'P' : text.back();
  return re2::RE2::FullMatch(piece, kDuration) && last != 'P' && last != 'p' && last != 'T' && last != 't';
}

double iso_duration_ms(std::string_view duration) {
  constexpr double kTooLong = 1e24;
  double total = 0;
  double digits = 0;
  double divisor = 0;  // Zero before the decimal point.
  for (const char letter : duration) {
    if (letter >= '0' && letter <= '9') {
      digits = std::min(digits * 10 + (letter - '0'), kTooLong);
      divisor *= 10;
    } else if (letter == '.' || letter == ',') {
      divisor = 1;
    } else {
      total += digits * milliseconds_of_unit(letter) / std::max(divisor, 1.0);
      digits = divisor = 0;
    }
  }
  return total;
}

}  // namespace muir::server
