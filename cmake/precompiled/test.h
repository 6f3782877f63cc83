// The headers that are precompiled for unit tests, besides those of their library.
#pragma once
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
