#include <formats/protobuf/protobuf_schema.h>

#include <algorithm>
#include <utility>

#include <base/base64.h>
#include <fmt/format.h>
#include <formats/protobuf/convertible.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor_database.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/stubs/logging.h>
#include <google/protobuf/util/json_util.h>

#include "protobuf/files.h"
#include "protobuf/json_mapping.h"
#include "protobuf/json_printer.h"
#include "protobuf/message_indexes.h"
#include "protobuf/tags.h"
#include "protobuf/text.h"

namespace dohle::registry {

namespace pb = google::protobuf;

namespace {

constexpr const char* kOwnName = "default";
constexpr const char* kMeta = protobuf::kMetaFile;

// Confluent's registry writes a file with its own options, such as "(confluent.field_meta)", without their import.
bool lacks_meta(const pb::FileDescriptorProto& file, std::string_view text) {
  return text.contains("(confluent.") && std::ranges::find(file.dependency(), kMeta) == file.dependency().end();
}

// The schema's files, and the known ones that they import.
class Files final : public pb::DescriptorDatabase {
 public:
  void add(pb::FileDescriptorProto file) { files_.push_back(std::move(file)); }
  bool FindFileByName(const std::string& name, pb::FileDescriptorProto* out) override {
    const auto known =
        std::ranges::find(files_, name, [](const auto& file) -> const std::string& { return file.name(); });
    if (known == files_.end()) return protobuf::find_known_file(name, *out);
    *out = *known;
    return true;
  }
  bool FindFileContainingSymbol(const std::string& /*symbol*/, pb::FileDescriptorProto* /*out*/) override {
    return false;
  }
  bool FindFileContainingExtension(const std::string& /*type*/, int /*number*/,
                                   pb::FileDescriptorProto* /*out*/) override {
    return false;
  }

 private:
  std::vector<pb::FileDescriptorProto> files_;
};

class Errors final : public pb::DescriptorPool::ErrorCollector {
 public:
  void AddError(const std::string& file, const std::string& element, const pb::Message* /*descriptor*/,
                ErrorLocation /*location*/, const std::string& message) override {
    // The cause comes first.
    if (text_.empty()) text_ = fmt::format("{}{}: {}", file == kOwnName ? "" : file + ": ", element, message);
  }
  [[nodiscard]] const std::string& text() const { return text_; }

 private:
  std::string text_;
};

// A pool that allows unknown dependencies invents a placeholder for each file and type that it cannot find.
bool is_resolved(const pb::FieldDescriptor& field) {
  return !field.containing_type()->file()->is_placeholder() && !protobuf::has_undefined_type(field);
}

bool is_resolved(const pb::Descriptor& message) {
  bool resolved = true;
  for (int at = 0; at < message.field_count(); ++at) resolved &= is_resolved(*message.field(at));
  for (int at = 0; at < message.extension_count(); ++at) resolved &= is_resolved(*message.extension(at));
  for (int at = 0; at < message.nested_type_count(); ++at) resolved &= is_resolved(*message.nested_type(at));
  return resolved;
}

bool is_resolved(const pb::FileDescriptor& file) {
  bool resolved = true;
  for (int at = 0; at < file.dependency_count(); ++at) resolved &= !file.dependency(at)->is_placeholder();
  for (int at = 0; at < file.message_type_count(); ++at) resolved &= is_resolved(*file.message_type(at));
  for (int at = 0; at < file.extension_count(); ++at) resolved &= is_resolved(*file.extension(at));
  return resolved;
}

// These lines are stored, and must not change.
constexpr std::string_view kCountsDeclared = "// Message indexes count only declared messages.\n";
constexpr std::string_view kCountsEither = "// Message indexes may count map fields and groups.\n";

IndexCounting counting_of(std::string_view text, const protobuf::SourceOrder& order) {
  if (text.starts_with(kCountsEither)) return IndexCounting::kEither;
  return text.starts_with(kCountsDeclared) || !order.has_moved ? IndexCounting::kDeclared : IndexCounting::kUnknown;
}

struct Nesting {
  bool is_mixed = false;  // a message has both a nested message, and a map or group
  std::string shifted;    // as in IndexLayout

  void add(const pb::Descriptor& message, const protobuf::SourceOrder& order) {
    const auto found = order.by_message.find(message.full_name());
    const int declared = message.nested_type_count() - (found == order.by_message.end() ? 0 : found->second.generated);
    int messages = 0;
    for (int at = 0; at < declared; ++at) {
      const pb::Descriptor& inner = *message.nested_type(at);
      if (inner.options().map_entry()) continue;
      if (at != messages++) shifted += fmt::format("{}={} ", inner.full_name(), at);
      add(inner, order);
    }
    is_mixed |= messages > 0 && messages < message.nested_type_count();
  }
};

}  // namespace

struct ProtobufSchema::Impl {
  pb::FileDescriptorProto written;
  Files files;
  Errors errors;
  pb::DescriptorPool strict_pool{&files, &errors};
  pb::DescriptorPool lenient_pool{&files, &errors};  // used only where the strict one fails
  const pb::FileDescriptor* file = nullptr;
  pb::DynamicMessageFactory factory;
  protobuf::SourceOrder order;
  IndexCounting counting = IndexCounting::kDeclared;
  Nesting nesting;
  std::unique_ptr<protobuf::MessageIndexes> indexes;

  bool imports_meta = false;  // though the text does not

  [[nodiscard]] std::string first_line(IndexCounting stored) const {
    if (!nesting.is_mixed || stored == IndexCounting::kUnknown) return {};
    return std::string(stored == IndexCounting::kDeclared ? kCountsDeclared : kCountsEither);
  }

  // As it was written, but for names and options.
  [[nodiscard]] pb::FileDescriptorProto resolved() const {
    pb::FileDescriptorProto out;
    file->CopyTo(&out);
    if (imports_meta) out.mutable_dependency()->RemoveLast();
    return out;
  }
};

ProtobufSchema::ProtobufSchema(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
ProtobufSchema::~ProtobufSchema() = default;

Result<std::shared_ptr<const ParsedSchema>> ProtobufSchema::parse(std::string_view text,
                                                                  std::span<const NamedText> references, bool is_new) {
  // What is wrong is in the answer: the library would write it to standard error too.
  [[maybe_unused]] static pb::LogHandler* const kBefore = pb::SetLogHandler(nullptr);
  auto impl = std::make_unique<Impl>();
  DOHLE_ASSIGN(impl->written, protobuf::read_file(text, &impl->order));
  impl->written.set_name(kOwnName);
  impl->imports_meta = lacks_meta(impl->written, text);
  pb::FileDescriptorProto own = impl->written;
  if (impl->imports_meta) own.add_dependency(kMeta);
  impl->files.add(std::move(own));
  for (const NamedText& reference : references) {
    auto file = protobuf::read_file(reference.text);
    if (!file) return fail(Errc::kMalformed, fmt::format("{}: {}", reference.name, file.error().message));
    file->set_name(reference.name);
    if (lacks_meta(*file, reference.text)) file->add_dependency(kMeta);
    impl->files.add(std::move(*file));
  }
  impl->file = impl->strict_pool.FindFileByName(kOwnName);
  if (impl->file == nullptr) {
    // Confluent's registry accepts options that no import declares, and has stored files with missing imports.
    impl->lenient_pool.AllowUnknownDependencies();
    impl->file = impl->lenient_pool.FindFileByName(kOwnName);
    // In a descriptor (base64), undeclared options have not passed the parser, and could not be written as text.
    if (impl->file == nullptr || (is_new && (!text.contains(';') || !is_resolved(*impl->file)))) {
      return fail(Errc::kMalformed, impl->errors.text().empty() ?
          "it is not a valid .proto file" : impl->errors.text());
    }
  }
  for (int at = 0; at < impl->file->message_type_count(); ++at) {
    impl->nesting.add(*impl->file->message_type(at), impl->order);
  }
  if (impl->nesting.is_mixed) impl->counting = counting_of(text, impl->order);
  impl->indexes = std::make_unique<protobuf::MessageIndexes>(*impl->file, impl->order, impl->counting);
  const bool has_types = impl->file->message_type_count() > 0 || impl->file->enum_type_count() > 0;
  std::shared_ptr<const ParsedSchema> out(new ProtobufSchema(std::move(impl)));
  if (!has_types && out->text(true).empty()) return fail(Errc::kMalformed, "it declares nothing");
  return out;
}

const pb::FileDescriptor& ProtobufSchema::file() const { return *impl_->file; }
pb::DynamicMessageFactory& ProtobufSchema::factory() const { return impl_->factory; }

std::string ProtobufSchema::name() const {
  if (impl_->file->message_type_count() > 0) return impl_->file->message_type(0)->full_name();
  return impl_->file->enum_type_count() > 0 ? impl_->file->enum_type(0)->full_name() : "";
}

std::string ProtobufSchema::visit_tags(const TagVisitor& visit) const {
  pb::FileDescriptorProto resolved = impl_->resolved();
  protobuf::visit_tags(resolved, visit);
  const pb::DescriptorPool& pool = *impl_->file->pool();
  pool.FindFileByName(kMeta);  // loads the extensions, so that the options are written by name
  return impl_->first_line(impl_->counting) +
         protobuf::to_text(impl_->written, resolved, protobuf::OptionReader(pool, impl_->factory));
}

std::string ProtobufSchema::text(bool normalized) const {
  const protobuf::OptionReader options(*impl_->file->pool(), impl_->factory);
  return normalized ? protobuf::to_normalized_text(impl_->resolved(), options)
                    : protobuf::to_text(impl_->written, impl_->resolved(), options);
}

std::optional<std::string> ProtobufSchema::formatted(std::string_view format) const {
  if (format != "serialized") return std::nullopt;
  pb::FileDescriptorProto out;
  impl_->file->CopyTo(&out);
  if (impl_->counting == IndexCounting::kUnknown) protobuf::restore_source_order(out, impl_->order);
  return base64_encode(as_bytes(out.SerializeAsString()));
}

Result<std::vector<std::uint8_t>> ProtobufSchema::encode(const Json& value) const {
  if (impl_->file->message_type_count() == 0) return fail(Errc::kMalformed, "the schema has no message");
  return encode_as(name(), value);
}

const pb::Descriptor* ProtobufSchema::find_message(const std::string& name) const {
  const pb::DescriptorPool& pool = *impl_->file->pool();
  const pb::Descriptor* found = pool.FindMessageTypeByName(name);
  if (found == nullptr) found = pool.FindMessageTypeByName(impl_->file->package() + "." + name);
  return found == nullptr || found->file() != impl_->file || found->options().map_entry() ? nullptr : found;
}

Result<std::vector<std::uint8_t>> ProtobufSchema::encode_as(const std::string& message_name, const Json& value,
                                                            FloatRounding rounding) const {
  const pb::Descriptor* found = find_message(message_name);
  if (found == nullptr) return fail(Errc::kMalformed, fmt::format("the schema has no message {}", message_name));
  const pb::Descriptor& type = *found;
  const std::unique_ptr<pb::Message> message(impl_->factory.GetPrototype(&type)->New());
  DOHLE_ASSIGN(const Json exact, protobuf::with_exact_integers(type, value, rounding));
  const auto done = pb::util::JsonStringToMessage(exact.dump(), message.get());
  if (!done.ok())
    return fail(Errc::kMalformed, fmt::format("it is not a valid {}: {}", type.full_name(), done.message().ToString()));
  DOHLE_ASSIGN(const std::string out, with_indexes(type, message->SerializeAsString()));
  return std::vector<std::uint8_t>(out.begin(), out.end());
}

Result<std::unique_ptr<pb::Message>> ProtobufSchema::parse_message(const pb::Descriptor& type, Bytes bytes) const {
  if (impl_->file->pool() == &impl_->lenient_pool) DOHLE_TRY(protobuf::check_defined_types(type, bytes));
  std::unique_ptr<pb::Message> message(impl_->factory.GetPrototype(&type)->New());
  if (message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return message;
  return fail(Errc::kMalformed, fmt::format("the bytes are not a valid {}", type.full_name()));
}

Result<Json> ProtobufSchema::decode(Bytes bytes) const { return decode(bytes, false); }

Result<Json> ProtobufSchema::decode(Bytes bytes, bool preserve_field_names) const {
  DOHLE_ASSIGN(PrintedMessage printed, print(bytes, {.preserves_field_names = preserve_field_names}));
  return std::move(printed.json);
}

Result<PrintedMessage> ProtobufSchema::print(Bytes bytes, MessagePrintOptions options) const {
  DOHLE_ASSIGN(const pb::Descriptor* type, take_message_type(bytes));
  if (impl_->file->pool() == &impl_->lenient_pool) DOHLE_TRY(protobuf::check_defined_types(*type, bytes));
  return protobuf::print_json(*this, *type, bytes, options);
}

Result<const pb::Descriptor*> ProtobufSchema::take_message_type(Bytes& body) const {
  return impl_->indexes->take(body);
}

Result<std::string> ProtobufSchema::with_indexes(const pb::Descriptor& type, std::string_view message) const {
  return impl_->indexes->prepend(type, message);
}

IndexLayout ProtobufSchema::index_layout() const { return {impl_->counting, impl_->nesting.shifted}; }

ProtobufSchema::StoredForm ProtobufSchema::stored_form(bool normalize, bool is_copy) const {
  IndexLayout layout = index_layout();
  if (layout.counting == IndexCounting::kUnknown && !is_copy) layout.counting = IndexCounting::kEither;
  // Serializers that send a descriptor count map entries even if they ask for normalization.
  if (normalize && !impl_->order.is_descriptor) layout.shifted.clear();
  return {impl_->first_line(layout.counting) + text(normalize && layout.shifted.empty()), layout};
}

}  // namespace dohle::registry
