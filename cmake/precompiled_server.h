// What most files of the server include, parsed once in builds with sanitizers (cmake/precompiled.h says why).
#pragma once
#include "cmake/precompiled.h"
#include "server/config/broker_config.h"
#include "server/metadata/metadata_image.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "server/transport/transport.h"
#include "storage/disk/disk.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"
