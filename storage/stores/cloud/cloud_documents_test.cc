#include "storage/stores/cloud/cloud_documents.h"

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

TEST(CloudDocuments, IncompleteListingIsNotAnEmptyOne) {
  for (const char* xml :
       {"", "<html/>", "<ListBucketResult>", "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
        "<ListBucketResult><Contents><Key>a</Key><Size>1</Size></Contents></ListBucketResult>"})
    EXPECT_FALSE(parse_s3_listing(xml)) << xml;
}

TEST(CloudDocuments, AzureListingHasSizesTimesAndTheNextPage) {
  const auto page = parse_azure_listing(
      "<EnumerationResults><Blobs><Blob><Name>a&amp;b</Name><Properties><Content-Length>7</Content-Length>"
      "<Last-Modified>Sun, 30 Aug 2015 12:36:00 GMT</Last-Modified></Properties></Blob></Blobs>"
      "<NextMarker>m</NextMarker></EnumerationResults>");
  ASSERT_TRUE(page);
  EXPECT_EQ(page->next, "m");
  EXPECT_EQ(page->objects.at(0).name, "a&b");
  EXPECT_EQ(page->objects.at(0).size_bytes, 7U);
  EXPECT_EQ(page->objects.at(0).modified_ms, 1'440'938'160'000);
}

TEST(CloudDocuments, OnlyAMissingKeyIsNotFound) {
  EXPECT_EQ(error_of_response({404, {}, "<Error><Code>NoSuchKey</Code></Error>"}).kind, StoreError::Kind::not_found);
  EXPECT_EQ(error_of_response({404, {}, "<Error><Code>NoSuchBucket</Code></Error>"}).kind, StoreError::Kind::rejected);
  EXPECT_EQ(error_of_response({404}).kind, StoreError::Kind::rejected);
}

}  // namespace
}  // namespace muir::storage
