#pragma once

#include <map>
#include <string>
#include <string_view>

#include "storage/stores/cloud/cloud_request.h"
#include "storage/stores/object_store.h"

namespace muir::storage {

// The settings of each profile in the shared files of AWS's tools.
using AwsProfiles = std::map<std::string, CloudFields>;

// Adds the profiles of one file.  The sections of the config file are named `profile NAME`; one named
// `services NAME` keeps that name.  Keys become lower case.  A line that is indented deeper than the last key continues
// its value.  An error names the line, and does not quote it.
StoreResult<> parse_aws_profiles(std::string_view text, bool is_config_file, AwsProfiles& profiles);

// Reads ~/.aws/config and ~/.aws/credentials, or the files that the environment names.  A missing file is empty.
StoreResult<AwsProfiles> read_aws_profiles();

// Returns a variable of the environment, or else the key of the current profile.
std::string aws_setting(const char* variable, const std::string& key);

// Returns the endpoint that the environment or the current profile has for `s3` or `sts`, or an empty text.
std::string aws_endpoint(const std::string& service);

}  // namespace muir::storage
