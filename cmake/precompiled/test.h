// What tests include in addition.
#pragma once
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>
