#include "server/client/plugins/throttle_factor.h"

namespace muir::server {

bool ThrottleFactor::is_full(const Volume& volume) const {
  if (config_.available_bytes_min) return volume.available_bytes <= *config_.available_bytes_min;
  if (volume.total_bytes == 0) return true;
  const double ratio = static_cast<double>(volume.available_bytes) / static_cast<double>(volume.total_bytes);
  return ratio <= *config_.available_ratio_min;
}

void ThrottleFactor::observe(const std::vector<Volume>& volumes, Instant now) {
  observed_at_ = now;
  is_fallback_ = false;
  std::erase_if(full_, [&](const auto& entry) { return now - entry.second.at >= config_.validity; });
  for (const Volume& volume : volumes) {
    const std::pair key(volume.broker, volume.log_dir);
    if (is_full(volume))
      full_[key] = {volume, now};
    else
      full_.erase(key);
  }
}

void ThrottleFactor::expire(Instant now) { is_fallback_ = now - observed_at_ > config_.validity; }

double ThrottleFactor::value() const {
  if (is_fallback_) return config_.fallback_factor;
  return full_.empty() ? 1 : 0;
}

}  // namespace muir::server
