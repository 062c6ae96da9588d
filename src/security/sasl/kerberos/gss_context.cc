#include "sasl/kerberos/gss_context.h"

#include <utility>
#include <vector>

#include <base/library_functions.h>
#include <base/result.h>
#include <fmt/format.h>
#include <gssapi/gssapi.h>
#include <gssapi/gssapi_ext.h>
#include <krb5.h>

namespace dohle::security {
namespace {

// The functions of MIT Kerberos that GSSAPI uses. The library is loaded on first use, so that programs do not link it.
struct GssLibrary : LibraryFunctions {
  using LibraryFunctions::LibraryFunctions;

  decltype(&gss_import_name) import_name = symbol("gss_import_name");
  decltype(&gss_display_name) display_name = symbol("gss_display_name");
  decltype(&gss_release_name) release_name = symbol("gss_release_name");
  decltype(&gss_acquire_cred_from) acquire_cred_from = symbol("gss_acquire_cred_from");
  decltype(&gss_release_cred) release_cred = symbol("gss_release_cred");
  decltype(&gss_init_sec_context) init_sec_context = symbol("gss_init_sec_context");
  decltype(&gss_accept_sec_context) accept_sec_context = symbol("gss_accept_sec_context");
  decltype(&gss_delete_sec_context) delete_sec_context = symbol("gss_delete_sec_context");
  decltype(&gss_wrap) wrap = symbol("gss_wrap");
  decltype(&gss_unwrap) unwrap = symbol("gss_unwrap");
  decltype(&gss_display_status) display_status = symbol("gss_display_status");
  decltype(&gss_release_buffer) release_buffer = symbol("gss_release_buffer");
  decltype(&krb5_init_context) init_context = symbol("krb5_init_context");
  decltype(&krb5_free_context) free_context = symbol("krb5_free_context");
  decltype(&krb5_get_default_realm) get_default_realm = symbol("krb5_get_default_realm");
  decltype(&krb5_free_default_realm) free_default_realm = symbol("krb5_free_default_realm");
  decltype(&krb5_cc_resolve) cc_resolve = symbol("krb5_cc_resolve");
  decltype(&krb5_cc_destroy) cc_destroy = symbol("krb5_cc_destroy");
};

// kUnsupported if the library is not installed. It stays loaded for the life of the process. Thread-safe.
Result<const GssLibrary*> gss_library() {
  static const GssLibrary kLibrary("libgssapi_krb5.so.2");  // libkrb5 is found as its dependency
  if (kLibrary.is_complete()) return &kLibrary;
  return fail(Errc::kUnsupported,
              "GSSAPI needs libgssapi_krb5.so.2 (Debian package libgssapi-krb5-2), which is not installed");
}

// The library reads its input through pointers that are not const.
gss_buffer_desc gss_input(std::string_view bytes) { return {bytes.size(), const_cast<char*>(bytes.begin())}; }
gss_OID_desc gss_oid(std::string_view der) { return {static_cast<OM_uint32>(der.size()), gss_input(der).value}; }

constexpr std::string_view kKerberosMechanismOid = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02";  // RFC 1964
constexpr std::string_view kPrincipalNameOid = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x02\x01";
constexpr std::string_view kHostBasedServiceOid = "\x2a\x86\x48\x86\xf7\x12\x01\x02\x01\x04";

bool is_temporary_kerberos_error(OM_uint32 minor) {
  const auto code = static_cast<krb5_error_code>(minor);
  return code == KRB5_KDC_UNREACH || code == KRB5KDC_ERR_SVC_UNAVAILABLE || code == KRB5KDC_ERR_CLIENT_NOTYET ||
         code == KRB5KRB_AP_ERR_TKT_NYV || code == KRB5KRB_AP_ERR_REPEAT;
}

template <typename F>
void with_kerberos_context(F use) {
  const auto library = gss_library();
  krb5_context context = nullptr;
  if (!library || (*library)->init_context(&context) != 0) return;
  use(**library, context);
  (*library)->free_context(context);
}

}  // namespace

struct GssContext::Impl {
  explicit Impl(const GssLibrary& library) : gss(library) {}
  ~Impl() {
    OM_uint32 ignored = 0;
    if (context != GSS_C_NO_CONTEXT) gss.delete_sec_context(&ignored, &context, GSS_C_NO_BUFFER);
    gss.release_cred(&ignored, &credential);
    gss.release_name(&ignored, &own_name);
    gss.release_name(&ignored, &peer_name);
  }

  std::string take(gss_buffer_desc& buffer) const {
    std::string bytes;
    if (buffer.length > 0) bytes.assign(static_cast<const char*>(buffer.value), buffer.length);
    OM_uint32 ignored = 0;
    gss.release_buffer(&ignored, &buffer);
    return bytes;
  }

  [[nodiscard]] std::string describe(OM_uint32 status, int type) const {
    OM_uint32 ignored = 0;
    OM_uint32 more = 0;
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    gss.display_status(&ignored, status, type, GSS_C_NO_OID, &more, &text);
    return take(text);
  }

  // Runs `function(&minor, &output)` and returns the output. A replayed or reordered token counts as an error.
  template <typename F>
  Result<std::string> call(std::string_view action, F function) const {
    OM_uint32 minor = 0;
    gss_buffer_desc output = GSS_C_EMPTY_BUFFER;
    const OM_uint32 major = function(&minor, &output);
    std::string bytes = take(output);
    if (major == GSS_S_COMPLETE || major == GSS_S_CONTINUE_NEEDED) return bytes;
    std::string reason = major == GSS_S_FAILURE ? "" : describe(major, GSS_C_GSS_CODE);
    if (minor != 0) reason += (reason.empty() ? "" : ": ") + describe(minor, GSS_C_MECH_CODE);
    return fail(is_temporary_kerberos_error(minor) ? Errc::kClosed : Errc::kPermissionDenied,
                fmt::format("cannot {}: {}", action, reason));
  }

  Result<> import_name(std::string_view text, std::string_view type, gss_name_t& name) const {
    gss_buffer_desc input = gss_input(text);
    gss_OID_desc oid = gss_oid(type);
    DOHLE_TRY(call(fmt::format("use the Kerberos name {}", text),
                   [&](OM_uint32* minor, gss_buffer_t) { return gss.import_name(minor, &input, &oid, &name); }));
    return {};
  }

  Result<> acquire(const KerberosCredentialSource& source, gss_cred_usage_t usage) {
    if (!source.principal.empty()) {
      DOHLE_TRY(import_name(source.principal, kPrincipalNameOid, own_name));
    }
    std::vector<gss_key_value_element_desc> elements;
    const char* const keytab_key = usage == GSS_C_ACCEPT ? "keytab" : "client_keytab";
    if (!source.keytab.empty()) elements.push_back({keytab_key, source.keytab.c_str()});
    if (!source.cache.empty()) elements.push_back({"ccache", source.cache.c_str()});
    const gss_key_value_set_desc store{static_cast<OM_uint32>(elements.size()), elements.data()};
    gss_OID_set_desc mechanisms{1, &mechanism};
    const std::string action =
        fmt::format("get Kerberos credentials{}{} from {}", source.principal.empty() ? "" : " for ", source.principal,
                    !source.keytab.empty() ? "the keytab " + source.keytab : "the ticket cache");
    DOHLE_TRY(call(action, [&](OM_uint32* minor, gss_buffer_t) {
      return gss.acquire_cred_from(minor, own_name, GSS_C_INDEFINITE, &mechanisms, usage,
                                   elements.empty() ? GSS_C_NO_CRED_STORE : &store, &credential, nullptr, nullptr);
    }));
    return {};
  }

  const GssLibrary& gss;
  gss_OID_desc mechanism = gss_oid(kKerberosMechanismOid);
  gss_name_t own_name = GSS_C_NO_NAME;
  gss_name_t peer_name = GSS_C_NO_NAME;
  gss_cred_id_t credential = GSS_C_NO_CREDENTIAL;
  gss_ctx_id_t context = GSS_C_NO_CONTEXT;
  bool is_established = false;
};

GssContext::GssContext(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
GssContext::~GssContext() = default;

Result<std::unique_ptr<GssContext>> GssContext::make_acceptor(const KerberosCredentialSource& source) {
  DOHLE_ASSIGN(const GssLibrary* library, gss_library());
  auto impl = std::make_unique<Impl>(*library);
  DOHLE_TRY(impl->acquire(source, GSS_C_ACCEPT));
  return std::unique_ptr<GssContext>(new GssContext(std::move(impl)));
}

Result<std::unique_ptr<GssContext>> GssContext::make_initiator(const KerberosCredentialSource& source,
                                                               std::string_view service, std::string_view host) {
  DOHLE_ASSIGN(const GssLibrary* library, gss_library());
  auto impl = std::make_unique<Impl>(*library);
  DOHLE_TRY(impl->acquire(source, GSS_C_INITIATE));
  DOHLE_TRY(impl->import_name(fmt::format("{}@{}", service, host), kHostBasedServiceOid, impl->peer_name));
  return std::unique_ptr<GssContext>(new GssContext(std::move(impl)));
}

Result<std::string> GssContext::accept(std::string_view token) {
  gss_buffer_desc input = gss_input(token);
  OM_uint32 flags = 0;
  auto response = impl_->call("accept the client's Kerberos ticket", [&](OM_uint32* minor, gss_buffer_t output) {
    const OM_uint32 major =
        impl_->gss.accept_sec_context(minor, &impl_->context, impl_->credential, &input, GSS_C_NO_CHANNEL_BINDINGS,
                                      &impl_->peer_name, nullptr, output, &flags, nullptr, nullptr);
    impl_->is_established = major == GSS_S_COMPLETE;
    return major;
  });
  if ((flags & GSS_C_ANON_FLAG) != 0) return fail(Errc::kPermissionDenied, "anonymous Kerberos tickets are rejected");
  return response;
}

Result<std::string> GssContext::initiate(std::string_view token) {
  constexpr OM_uint32 kFlags = GSS_C_MUTUAL_FLAG | GSS_C_SEQUENCE_FLAG | GSS_C_INTEG_FLAG;
  gss_buffer_desc input = gss_input(token);
  return impl_->call("authenticate with Kerberos", [&](OM_uint32* minor, gss_buffer_t output) {
    const OM_uint32 major =
        impl_->gss.init_sec_context(minor, impl_->credential, &impl_->context, impl_->peer_name, &impl_->mechanism,
                                    kFlags, 0, GSS_C_NO_CHANNEL_BINDINGS, &input, nullptr, output, nullptr, nullptr);
    impl_->is_established = major == GSS_S_COMPLETE;
    return major;
  });
}

bool GssContext::is_established() const { return impl_->is_established; }

Result<std::string> GssContext::wrap(std::string_view message) {
  gss_buffer_desc input = gss_input(message);
  return impl_->call("sign the GSSAPI message", [&](OM_uint32* minor, gss_buffer_t output) {
    return impl_->gss.wrap(minor, impl_->context, 0, GSS_C_QOP_DEFAULT, &input, nullptr, output);
  });
}

Result<std::string> GssContext::unwrap(std::string_view token) {
  gss_buffer_desc input = gss_input(token);
  return impl_->call("verify the GSSAPI message", [&](OM_uint32* minor, gss_buffer_t output) {
    return impl_->gss.unwrap(minor, impl_->context, &input, output, nullptr, nullptr);
  });
}

Result<std::string> GssContext::peer_principal() const {
  return impl_->call("read the client's Kerberos principal", [&](OM_uint32* minor, gss_buffer_t output) {
    return impl_->gss.display_name(minor, impl_->peer_name, output, nullptr);
  });
}

std::string kerberos_default_realm() {
  std::string out;
  with_kerberos_context([&out](const GssLibrary& library, krb5_context context) {
    char* realm = nullptr;
    if (library.get_default_realm(context, &realm) != 0) return;
    out = realm;
    library.free_default_realm(context, realm);
  });
  return out;
}

void destroy_kerberos_cache(const std::string& name) {
  with_kerberos_context([&name](const GssLibrary& library, krb5_context context) {
    krb5_ccache cache = nullptr;
    if (library.cc_resolve(context, name.c_str(), &cache) == 0) library.cc_destroy(context, cache);
  });
}

}  // namespace dohle::security
