// The precompiled header of the server in builds with sanitizers.  It has the headers that most of its files include.
#pragma once
#include "cmake/precompiled.h"
#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "server/transport/transport.h"
#include "storage/disk/disk.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"
