// The headers that most batches of the upper libraries of the server include.
#pragma once
#include <list>
#include <random>

#include <boost/json/value.hpp>

#include "auth/acl/authorizer.h"
#include "cmake/precompiled/base.h"
#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "server/runtime/shard.h"
#include "server/transport/node_dialer.h"
#include "storage/disk/disk.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"
#include "wire/record/batch.h"
