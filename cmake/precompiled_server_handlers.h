// What most handlers include, parsed once (cmake/precompiled.h says why).
#pragma once
#include "cmake/precompiled.h"
#include "server/broker/services/broker_services.h"
#include "server/kraft/channel/node_services.h"
#include "server/metadata/publishing/metadata_cache.h"
#include "server/request/serve.h"
