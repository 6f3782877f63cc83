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

TEST(CloudDocuments, ListingsShowArchivedObjects) {
  for (const std::string name : {"GLACIER", "DEEP_ARCHIVE", "GLACIER_IR", "ARCHIVE", "Archive", "Cold"}) {
    const auto s3 = parse_s3_listing(
        "<ListBucketResult><Contents><Key>a</Key><Size>1</Size><StorageClass>" + name +
        "</StorageClass><LastModified>2020-01-01T00:00:00Z</LastModified></Contents></ListBucketResult>");
    EXPECT_EQ(s3->objects.at(0).is_archived, name == "GLACIER" || name == "DEEP_ARCHIVE");
    const auto azure = parse_azure_listing(
        "<EnumerationResults><Blobs><Blob><Name>a</Name><Properties><Content-Length>7</Content-Length>"
        "<Last-Modified>Sun, 30 Aug 2015 12:36:00 GMT</Last-Modified><AccessTier>" +
        name + "</AccessTier></Properties></Blob></Blobs></EnumerationResults>");
    EXPECT_EQ(azure->objects.at(0).is_archived, name == "Archive");
  }
}

TEST(CloudDocuments, ErrorsHaveTheMessageAndTheRequestId) {
  for (const char* body :
       {"<Error><Code>No</Code><Message>why</Message></Error>", R"({"error":"No","error_description":"why"})",
        R"({"error":{"status":"No","message":"why"}})"})
    EXPECT_EQ(error_of_response({403, {{"x-ms-request-id", "7"}}, body}).message,
              "HTTP status 403 No: why (request id 7)");
}

TEST(CloudDocuments, OnlyAMissingKeyIsNotFound) {
  EXPECT_EQ(error_of_response({404, {}, "<Error><Code>NoSuchKey</Code></Error>"}).kind, StoreError::Kind::not_found);
  EXPECT_EQ(error_of_response({404, {}, "<Error><Code>NoSuchBucket</Code></Error>"}).kind, StoreError::Kind::rejected);
  EXPECT_EQ(error_of_response({404}).kind, StoreError::Kind::rejected);
}

}  // namespace
}  // namespace muir::storage
