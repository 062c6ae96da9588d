#include "connectors/s3/s3_settings.h"

#include <string>
#include <string_view>

#include "api/joined_keys.h"
#include "connectors/jdbc/debezium_columns.h"

namespace dohle::connect {
namespace {

using enum KeyType;

constexpr std::string_view kS3Json = "io.confluent.connect.s3.format.json.JsonFormat";
constexpr std::string_view kS3Avro = "io.confluent.connect.s3.format.avro.AvroFormat";
constexpr std::string_view kS3Parquet = "io.confluent.connect.s3.format.parquet.ParquetFormat";
constexpr std::string_view kS3Bytes = "io.confluent.connect.s3.format.bytearray.ByteArrayFormat";

ConfigKeys s3_bucket_keys() {
  return {
      {.name = "s3.bucket.name", .about = "The bucket."},
      {.name = "s3.region", .otherwise = "us-west-2", .about = "The bucket's region."},
      {.name = "store.url", .otherwise = "", .about = "The server, if it is not Amazon's."},
      {.name = "storage.class",
       .type = kClass,
       .otherwise = "io.confluent.connect.s3.storage.S3Storage",
       .about = "The kind of storage.",
       .allowed = {"io.confluent.connect.s3.storage.S3Storage"}},
      {.name = "s3.path.style.access.enabled",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether the bucket is named in the path instead of the host."},
      {.name = "aws.access.key.id",
       .otherwise = "",
       .about = "The access key; by default from s3.credentials.provider.class."},
      {.name = "aws.secret.access.key", .type = kPassword, .otherwise = "", .about = "The secret of that key."},
      {.name = "s3.credentials.provider.class",
       .type = kClass,
       .otherwise = "software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider",
       .about = "A provider of AWS's SDK, or Confluent's AwsAssumeRoleCredentialsProvider."},
      {.name = "s3.credentials.provider.sts.role.arn",
       .otherwise = "",
       .about = "The role that AwsAssumeRoleCredentialsProvider assumes."},
      {.name = "s3.credentials.provider.sts.role.session.name", .otherwise = "", .about = "The name of its sessions."},
      {.name = "s3.credentials.provider.sts.role.external.id", .otherwise = "", .about = "Its external ID."},
      {.name = "s3.credentials.provider.sts.region",
       .otherwise = "",
       .about = "The region of STS; by default the worker's, or else the bucket's."},
      {.name = "s3.proxy.url", .otherwise = "", .about = "An HTTP proxy for all requests."},
      {.name = "s3.proxy.user", .otherwise = "", .about = "The user for the proxy."},
      {.name = "s3.proxy.password", .type = kPassword, .otherwise = "", .about = "The password of that user."},
      {.name = "s3.part.retries",
       .type = kInt,
       .otherwise = "3",
       .about = "How often a request is retried before the task waits.",
       .min = 0},
      {.name = "s3.retry.backoff.ms",
       .type = kInt,
       .otherwise = "200",
       .about = "The pause before the first retry; it doubles each time.",
       .min = 0},
  };
}

ConfigKeys s3_upload_keys() {
  return {
      {.name = "s3.part.size",
       .type = kInt,
       .otherwise = "26214400",
       .about = "The size of the parts in which a large object is uploaded.",
       .min = 5 << 20},
      {.name = "enable.conditional.writes",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether writes are conditional, so that a deposed task cannot replace its successor's object."},
      {.name = "s3.send.digest",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether uploads have a Content-MD5 header."},
      {.name = "s3.ssea.name",
       .otherwise = "",
       .about = "The algorithm of server-side encryption.",
       .allowed = {"", "AES256", "aws:kms"}},
      {.name = "s3.sse.kms.key.id", .otherwise = "", .about = "The key for aws:kms."},
      {.name = "s3.sse.customer.key",
       .type = kPassword,
       .otherwise = "",
       .about = "The customer's key for AES256, in base64."},
      {.name = "s3.acl.canned",
       .otherwise = "",
       .about = "A canned ACL for the objects.",
       .allowed = {"", "private", "public-read", "public-read-write", "authenticated-read", "log-delivery-write",
                   "bucket-owner-read", "bucket-owner-full-control", "aws-exec-read"}},
      {.name = "s3.object.tagging",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether objects are tagged with startOffset, endOffset and recordCount."},
      {.name = "s3.object.tagging.key.value.pairs",
       .type = kList,
       .otherwise = "",
       .about = "Further tags, as KEY:VALUE."},
      {.name = "s3.object.behavior.on.tagging.error",
       .otherwise = "ignore",
       .about = "What happens if an object cannot be tagged.",
       .allowed = {"ignore", "fail"}},
  };
}

ConfigKeys s3_format_keys() {
  return {
      {.name = "format.class",
       .type = kClass,
       .about = "The format of values.",
       .allowed = {kS3Json, kS3Avro, kS3Parquet, kS3Bytes}},
      {.name = "s3.compression.type",
       .otherwise = "none",
       .about = "The compression of JSON and bytes.",
       .allowed = {"none", "gzip"}},
      {.name = "s3.compression.level",
       .type = kInt,
       .otherwise = "-1",
       .about = "From 0 to 9; -1 is gzip's default.",
       .min = -1},
      {.name = "json.decimal.format",
       .otherwise = "BASE64",
       .about = "How JSON has decimals.",
       .allowed = {"BASE64", "NUMERIC"}},
      {.name = "format.bytearray.extension", .otherwise = ".bin", .about = "The file extension for bytes."},
      {.name = "format.bytearray.separator", .otherwise = "\n", .about = "What follows each record's bytes."},
      {.name = "avro.codec",
       .otherwise = "null",
       .about = "The compression of Avro.",
       .allowed = {"null", "deflate", "snappy"}},
      {.name = "parquet.codec",
       .otherwise = "snappy",
       .about = "The compression of Parquet.",
       .allowed = {"none", "uncompressed", "snappy", "gzip", "zstd"}},
      {.name = "parquet.avro.write-old-list-structure",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether lists have the legacy two levels, unless one of them has optional elements."},
      {.name = "enhanced.avro.schema.support",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether Avro keeps enums and the full names of union branches."},
      {.name = "connect.meta.data",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether Avro schemas have Connect's properties."},
      {.name = "allow.optional.map.keys",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether optional strings may be the keys of Avro maps."},
      {.name = "schema.compatibility",
       .otherwise = "NONE",
       .about = "Whether records are projected to the newest (BACKWARD, FULL) or oldest schema.",
       .allowed = {"NONE", "BACKWARD", "FORWARD", "FULL"}},
  };
}

ConfigKeys s3_record_keys() {
  return {
      {.name = "store.kafka.keys",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether keys are written to objects of their own."},
      {.name = "keys.format.class",
       .type = kClass,
       .otherwise = kS3Avro,
       .about = "The format of keys.",
       .allowed = {kS3Json, kS3Avro, kS3Parquet, kS3Bytes}},
      {.name = "store.kafka.headers",
       .type = kBoolean,
       .otherwise = "false",
       .about = "Whether headers are written to objects of their own."},
      {.name = "headers.format.class",
       .type = kClass,
       .otherwise = kS3Avro,
       .about = "The format of headers.",
       .allowed = {kS3Json, kS3Avro, kS3Parquet}},
      {.name = "behavior.on.null.values",
       .otherwise = "fail",
       .about = "What happens to a tombstone; write stores its key.",
       .allowed = {"fail", "ignore", "write"}},
      unavailable_values_key(),
      {.name = "report.null.values.to.dlq",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether an ignored tombstone goes to the dead letter queue."},
      {.name = "tombstone.encoded.partition",
       .otherwise = "tombstone",
       .about = "The directory of written tombstones."},
  };
}

ConfigKeys s3_rotation_keys() {
  return {
      {.name = "flush.size",
       .type = kInt,
       .about = "The records of a Kafka partition after which its objects are uploaded.",
       .min = 1},
      {.name = "rotate.interval.ms",
       .type = kLong,
       .otherwise = "-1",
       .about = "With a time-based partitioner, the longest span of timestamps in an object.",
       .min = -1},
      {.name = "rotate.file.on.partition.change",
       .type = kBoolean,
       .otherwise = "true",
       .about = "Whether, with rotate.interval.ms, a record for another directory ends the objects."},
      {.name = "rotate.schedule.interval.ms",
       .type = kLong,
       .otherwise = "-1",
       .about = "Objects are uploaded at multiples of this since midnight in timezone.",
       .min = -1},
      {.name = "partitioner.max.open.files",
       .type = kInt,
       .otherwise = "-1",
       .about = "The most directories with open objects for a Kafka partition.",
       .min = -1},
  };
}

ConfigKeys s3_path_keys() {
  return {
      {.name = "topics.dir", .otherwise = "topics", .about = "The top directory."},
      {.name = "directory.delim", .otherwise = "/", .about = "The delimiter of directories."},
      {.name = "file.delim", .otherwise = "+", .about = "The delimiter within an object's name."},
      {.name = "filename.offset.zero.pad.width",
       .type = kInt,
       .otherwise = "10",
       .about = "The digits of the offset in an object's name.",
       .min = 0},
      {.name = "partitioner.class",
       .type = kClass,
       .otherwise = "io.confluent.connect.storage.partitioner.DefaultPartitioner",
       .about = "How records are divided among directories.",
       .allowed = {"io.confluent.connect.storage.partitioner.DefaultPartitioner",
                   "io.confluent.connect.storage.partitioner.FieldPartitioner",
                   "io.confluent.connect.storage.partitioner.TimeBasedPartitioner",
                   "io.confluent.connect.storage.partitioner.DailyPartitioner",
                   "io.confluent.connect.storage.partitioner.HourlyPartitioner"}},
      {.name = "partition.field.name", .type = kList, .otherwise = "", .about = "The fields of the field partitioner."},
      {.name = "partition.duration.ms", .type = kLong, .otherwise = "-1", .about = "The time that a directory spans."},
      {.name = "path.format", .otherwise = "", .about = "A Joda-Time pattern for a directory's start."},
      {.name = "locale", .otherwise = "", .about = "English, if path.format has names of months or days."},
      {.name = "timezone", .otherwise = "", .about = "The time zone of path.format and rotate.schedule.interval.ms."},
      {.name = "timestamp.extractor",
       .otherwise = "Record",
       .about = "The time by which a record is partitioned.",
       .allowed = {"Wallclock", "Record", "RecordField",
                   "io.confluent.connect.storage.partitioner.TimeBasedPartitioner$WallclockTimestampExtractor",
                   "io.confluent.connect.storage.partitioner.TimeBasedPartitioner$RecordTimestampExtractor",
                   "io.confluent.connect.storage.partitioner.TimeBasedPartitioner$RecordFieldTimestampExtractor"}},
      {.name = "timestamp.field", .otherwise = "timestamp", .about = "The field for RecordField."},
      {.name = "s3.schema.partition.affix.type",
       .otherwise = "NONE",
       .about = "Whether the schema's name is a directory before or after the partitioner's.",
       .allowed = {"NONE", "PREFIX", "SUFFIX"}},
  };
}

}  // namespace

const ConfigKeys& s3_keys() {
  static const ConfigKeys kKeys = joined_keys(
      {s3_bucket_keys(), s3_upload_keys(), s3_format_keys(), s3_record_keys(), s3_rotation_keys(), s3_path_keys()});
  return kKeys;
}

PropertyMap extra_object_tags(const Config& config) {
  PropertyMap out;
  for (const std::string& pair : config.list("s3.object.tagging.key.value.pairs")) {
    const auto colon = pair.find(':');
    if (colon != std::string::npos) out.emplace(pair.substr(0, colon), pair.substr(colon + 1));
  }
  return out;
}

ConfigErrors check_s3_settings(const Config& config) {
  ConfigErrors out;
  const auto require = [&](bool holds, const std::string& key, const char* rule) {
    if (!holds) out.push_back({key, key + " " + rule});
  };
  const auto writes = [&](std::string_view format) {
    return config.is("format.class", format) ||
           (config.flag("store.kafka.keys") && config.is("keys.format.class", format)) ||
           (config.flag("store.kafka.headers") && config.is("headers.format.class", format));
  };
  const bool is_uncompressed = config.is("s3.compression.type", "none");
  require(is_uncompressed || !writes(kS3Avro), "s3.compression.type", "does not apply to Avro; set avro.codec");
  require(is_uncompressed || !writes(kS3Parquet), "s3.compression.type",
          "does not apply to Parquet; set parquet.codec");
  require(config.number("s3.compression.level") <= 9, "s3.compression.level", "must be at most 9");
  require(config.number("filename.offset.zero.pad.width") <= 100, "filename.offset.zero.pad.width",
          "must be at most 100");
  require(!config.is("behavior.on.null.values", "write") || config.flag("store.kafka.keys"), "behavior.on.null.values",
          "is write, which needs store.kafka.keys=true");
  require(config.text("s3.sse.kms.key.id").empty() || config.is("s3.ssea.name", "aws:kms"), "s3.sse.kms.key.id",
          "needs s3.ssea.name=aws:kms");
  require(config.text("s3.sse.customer.key").empty() || config.is("s3.ssea.name", "AES256"), "s3.sse.customer.key",
          "needs s3.ssea.name=AES256");
  require(extra_object_tags(config).size() == config.list("s3.object.tagging.key.value.pairs").size(),
          "s3.object.tagging.key.value.pairs", "must be a list of KEY:VALUE with different keys");
  return out;
}

}  // namespace dohle::connect
