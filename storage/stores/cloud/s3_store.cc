#include "storage/stores/cloud/s3_store.h"

#include "storage/stores/cloud/signatures.h"
#include "wire/base/uuid.h"

namespace muir::storage {
namespace {

class S3Store final : public CloudStore {
 public:
  S3Store(CloudSettings cloud, S3Settings s3, std::unique_ptr<CloudTransport> transport)
      : CloudStore(std::move(cloud), std::move(transport)), s3_(std::move(s3)) {}

  StoreResult<bool> is_versioned() override {
    const auto response = call(request_for("GET", "", {{"versioning", ""}}));
    if (!response) return response.error();
    return xml_text_at(response->body, "VersioningConfiguration/Status") == "Enabled";
  }

  // A store that ignores the condition would replace the object, so another one is written first.
  StoreResult<> create(const std::string& name, ByteView bytes) override {
    const std::string trial = name + "-" + Uuid::random().to_string();
    if (auto first = put_if_absent(trial, bytes); !first) return first;
    const auto second = put_if_absent(trial, bytes);
    if (auto removed = remove(trial); !removed) return removed;
    if (second) return ObjectStore::create(name, bytes);
    return second.error().kind == StoreError::Kind::rejected ? put_if_absent(name, bytes) : second;
  }

 private:
  StoreResult<> put_if_absent(const std::string& name, ByteView bytes) {
    CloudRequest request = request_for("PUT", name, {}, bytes);
    request.headers.merge(creation_headers());
    request.headers["if-none-match"] = "*";
    return execute(request);
  }

  void authenticate(CloudRequest& request, const CloudCredentials& credentials) const override {
    if (credentials.id.empty()) {
      request.headers["date"] = http_date(system_clock().wall_ms());
      if (!credentials.token.empty()) request.headers["authorization"] = "Bearer " + credentials.token;
      return;
    }
    const bool signs_body = s3_.signs_uploads || !request.headers.contains("content-md5");
    request.headers["x-amz-content-sha256"] = signs_body ? sha256_hex(request.body) : "UNSIGNED-PAYLOAD";
    SigV4Signer{credentials, s3_.region, "s3", system_clock().wall_ms()}.sign(request);
  }

  CloudFields creation_headers() const override {
    CloudFields headers{{"content-type", "application/octet-stream"}};
    if (s3_.storage_class != "STANDARD") headers["x-amz-storage-class"] = s3_.storage_class;
    if (!s3_.sse_algorithm.empty()) headers["x-amz-server-side-encryption"] = s3_.sse_algorithm;
    if (!s3_.sse_kms_key_id.empty()) headers["x-amz-server-side-encryption-aws-kms-key-id"] = s3_.sse_kms_key_id;
    return headers;
  }

  StoreResult<> put_parts(const std::string& name, PartReader& parts) override {
    constexpr const char* kIdElement = "InitiateMultipartUploadResult/UploadId";
    CloudRequest request = request_for("POST", name, {{"uploads", ""}});
    request.headers = creation_headers();
    const auto created = call(request, kIdElement);
    if (!created) return created.error();
    const std::string id = *xml_text_at(created->body, kIdElement);
    auto sent = send_parts(name, id, parts);
    if (!sent) static_cast<void>(abort_upload(name, id));  // If this fails too, remove() finds the upload.
    return sent;
  }

  StoreResult<> send_parts(const std::string& name, const std::string& id, PartReader& parts) {
    std::vector<std::string> etags;
    while (true) {
      const std::string number = std::to_string(etags.size() + 1);
      CloudRequest part = request_for("PUT", name, {{"partNumber", number}, {"uploadId", id}}, parts.part());
      part.continues_upload = true;
      const auto sent = call(part);
      if (!sent) return sent.error();
      etags.push_back(field_of(sent->headers, "etag"));
      if (parts.is_last()) break;
      if (auto next = parts.advance(); !next) return next;
    }
    const std::string document = completion_document(etags);
    CloudRequest request = request_for("POST", name, {{"uploadId", id}}, muir::as_bytes(document));
    request.headers["content-type"] = "application/xml";
    request.continues_upload = request.allows_silence = true;
    return execute(request, "CompleteMultipartUploadResult");  // An error can arrive with status 200.
  }

  StoreResult<> abort_upload(const std::string& name, const std::string& id) {
    return execute(request_for("DELETE", name, {{"uploadId", id}}));
  }

  // Aiven's plug-in does not list uploads, so its users may lack the permission.  That must not stop deletions.
  StoreResult<> remove_parts(const std::string& name) override {
    const auto listed = call(request_for("GET", "", {{"prefix", name}, {"uploads", ""}}));
    if (!listed) return listed.error().kind == StoreError::Kind::unavailable ? listed.error() : StoreResult<>();
    for (const std::string& id : parse_upload_ids(listed->body, name)) {
      auto aborted = abort_upload(name, id);
      if (!aborted && aborted.error().kind == StoreError::Kind::unavailable) return aborted;
    }
    return {};
  }

  StoreResult<std::optional<ListingPage>> list_page(const std::string& prefix, const std::string& token) override {
    CloudRequest request = request_for("GET", "", {{"list-type", "2"}, {"prefix", prefix}});
    if (!token.empty()) request.query["continuation-token"] = token;
    const auto response = call(request);
    if (!response) return response.error();
    return parse_s3_listing(response->body);
  }

  const S3Settings s3_;
};

}  // namespace

StoreResult<std::shared_ptr<ObjectStore>> open_s3_store(CloudSettings cloud, S3Settings s3) {
  auto transport = CloudTransport::open(cloud.transport);
  if (!transport) return transport.error();
  return std::make_shared<S3Store>(std::move(cloud), std::move(s3), std::move(*transport));
}

}  // namespace muir::storage
