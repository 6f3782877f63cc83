// The same for the tests of the server.
#pragma once
#include "cmake/precompiled_server.h"
#include "cmake/precompiled_test.h"
