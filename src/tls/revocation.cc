#include <tls/revocation.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include <base/config_keys.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <openssl/ssl.h>

#include <base/bytes.h>
#include <base/log.h>
#include <runtime/live/io_threads.h>
#include <runtime/live/system.h>

#include "certificate.h"
#include "crl.h"
#include "short_lock.h"

namespace dohle::tls {
namespace {

using runtime::Duration;
using runtime::MonotonicTime;
using State = RevocationStatus::State;

constexpr std::size_t kMaxCrlBytes = std::size_t{64} << 20U;
constexpr std::size_t kMaxDistributionPoints = 1024;
constexpr std::size_t kMaxIssuersOfSource = 64;
constexpr std::size_t kDownloadThreads = 8;
constexpr Duration kCrlFileInterval = std::chrono::seconds(1);
constexpr Duration kCrlRetryInterval = std::chrono::seconds(5);
constexpr Duration kPointIdleTime = std::chrono::days(7);

struct CrlOptions {
  std::vector<std::string> files;
  bool uses_distribution_points = false;
  bool is_required = false;
  std::string scope = "chain";
  std::int64_t refresh_ms = 60'000;
  std::int64_t expiry_ms = 0;
  std::int64_t timeout_ms = 5'000;
  std::string proxy;
  std::string non_proxy_hosts;
};

Result<CrlOptions> read_crl_options(const PropertyMap& settings) {
  constexpr std::int64_t kMaxMs = std::int64_t{3650} * 86'400'000;
  CrlOptions out;
  DOHLE_TRY(read_keys(
      settings,
      {config_key("ssl.crl.location", out.files, ""),
       config_key("ssl.crl.distribution.points", out.uses_distribution_points),
       config_key("ssl.crl.required", out.is_required), choice_key("ssl.crl.scope", out.scope, {"chain", "leaf"}, ""),
       config_key("ssl.crl.refresh.ms", out.refresh_ms, 1000, kMaxMs, ""),
       config_key("ssl.crl.expiry.ms", out.expiry_ms, 2000, kMaxMs, ""),
       config_key("ssl.crl.timeout.ms", out.timeout_ms, 1, 600'000, ""), config_key("ssl.crl.proxy", out.proxy),
       config_key("ssl.crl.non.proxy.hosts", out.non_proxy_hosts)},
      kBlankIsUnset));
  if (out.expiry_ms == 0) out.expiry_ms = 10 * out.refresh_ms;
  if (out.uses_distribution_points && out.expiry_ms <= out.refresh_ms) {
    return fail(Errc::kInvalidConfig, "ssl.crl.expiry.ms must be greater than ssl.crl.refresh.ms");
  }
  if (out.is_required && out.files.empty() && !out.uses_distribution_points) {
    return fail(Errc::kInvalidConfig,
                "-Dcom.sun.net.ssl.checkRevocation and ssl.crl.required need a source of CRLs: ssl.crl.location, "
                "ssl.crl.distribution.points or -Dcom.sun.security.enableCRLDP=true");
  }
  return out;
}

// The outcome of the latest attempt to load a source. Immutable.
struct LoadedCrls {
  CrlSet lists;  // of the latest attempt that succeeded
  std::string digest;
  MonotonicTime loaded_at;
  std::int64_t loaded_at_ms = 0;  // the same on the wall clock
  std::optional<MonotonicTime> attempted_at;
  std::string failure;
};

// A file, or a distribution point of one issuer.
struct CrlSource {
  std::string location;
  std::optional<ChainLink> link;  // of a distribution point: a certificate that names it
  // Under the checker's lock.
  std::shared_ptr<const LoadedCrls> loaded = std::make_shared<const LoadedCrls>();
  bool is_loading = false;
  MonotonicTime used_at;
  std::map<std::string, ChainLink> issuers;  // by issuer_id: those for which a reload verifies the lists
};

// The revocation status of one certificate in a set of CRLs.
struct CrlEvidence {
  bool is_revoked = false;
  bool is_covered = false;
  bool is_covered_recently = false;  // by a source whose reload is not overdue
  bool is_overdue = false;
  bool is_awaited = false;  // a list that other sources cannot replace is being loaded or verified
  bool is_loading = false;
  std::string problems;
};

std::int64_t newest_update_ms(const CrlSet& lists) {
  std::int64_t newest = 0;
  for (const auto& list : lists) newest = std::max(newest, list->this_update_ms());
  return newest;
}

// Keeps the lists of the link's issuer. HTTP is not authenticated, so an older list may be a replay.
Result<CrlSet> accept_download(CrlSet lists, const ChainLink& link, const CrlSet& before, std::int64_t now_ms) {
  std::erase_if(lists, [&link](const auto& list) { return !list->is_from_issuer_of(link); });
  if (lists.empty()) return fail(Errc::kMalformed, "the certificate's issuer has not signed it");
  if (newest_update_ms(lists) < newest_update_ms(before) && newest_update_ms(before) <= now_ms) {
    return fail(Errc::kMalformed, "it is older than the previous one");
  }
  return lists;
}

RevocationStatus revocation_status(const ChainLink& link, const CrlEvidence& files, const CrlEvidence& points) {
  const auto status = [&link](State state, Errc code, std::string_view what) {
    return RevocationStatus{state,
                            {code, fmt::format("the certificate of {}, issued by {}, {}",
                                               distinguished_name(*X509_get_subject_name(link.certificate.get())),
                                               distinguished_name(*X509_get_subject_name(link.issuer.get())), what)}};
  };
  if (files.is_revoked || points.is_revoked) return status(State::kRevoked, Errc::kCertificateUntrusted, "is revoked");
  const bool is_covered = files.is_covered || points.is_covered;
  if (files.is_overdue || points.is_awaited || (points.is_overdue && !points.is_covered_recently) ||
      (points.is_loading && !is_covered)) {
    return {State::kPending, {Errc::kIo, "a CRL for the peer's certificate was not loaded in time"}};
  }
  if (is_covered) return {};
  std::string problems = files.problems + points.problems;
  if (problems.empty()) problems = "; it names no HTTP distribution point, and ssl.crl.location is not set";
  return status(State::kUnknown, points.problems.empty() ? Errc::kCertificateUntrusted : Errc::kIo,
                "has no current CRL" + problems);
}

class CachingChecker final : public RevocationChecker {
 public:
  CachingChecker(CrlOptions options, CrlDownloader download) : options_(std::move(options)), download_(download) {}
  ~CachingChecker() override {
    is_cancelled_ = true;
    for (Loader& loader : loaders_) loader.thread.reset();
  }
  CachingChecker(const CachingChecker&) = delete;
  CachingChecker& operator=(const CachingChecker&) = delete;

  Result<> load_files() {
    for (const std::string& path : options_.files) {
      const auto source = files_.emplace_back(std::make_shared<CrlSource>(CrlSource{.location = path}));
      source->loaded = load(*source, LoadedCrls());
      if (source->loaded->failure.empty()) continue;
      return fail(Errc::kInvalidConfig,
                  fmt::format("cannot load {} in ssl.crl.location: {}", path, source->loaded->failure));
    }
    return {};
  }

  // From the anchor down, so that no URL is requested for a certificate whose issuer may be revoked.
  RevocationStatus check(const PeerChain& chain) override {
    RevocationStatus worst;
    bool is_issuer_valid = true;
    for (std::size_t i = options_.scope == "leaf" ? std::min<std::size_t>(chain.links.size(), 1) : chain.links.size();
         i-- > 0 && worst.state != State::kRevoked;) {
      const ChainLink& link = chain.links[i];
      CrlEvidence files;
      CrlEvidence points;
      for (const auto& source : files_) consult(source, link, files);
      for (const std::string& url : link.urls) {
        if (!options_.uses_distribution_points || files.is_revoked) break;
        if (const auto source = find_point(url, link, is_issuer_valid)) consult(source, link, points);
      }
      RevocationStatus status = revocation_status(link, files, points);
      if (worst.state == State::kGood || status.state == State::kRevoked) worst = std::move(status);
      is_issuer_valid = worst.state == State::kGood;
    }
    return worst;
  }

  std::vector<Expiry> refresh() override {
    const MonotonicTime now = clock_->now();
    std::vector<Expiry> expiries;
    for (const auto& [source, loaded] : sources_in_use(now)) {
      if (is_reload_overdue(*source, *loaded, now)) start_reload(source, loaded);
      for (const auto& list : loaded->lists) {
        Expiry expiry = Expiry::of_lifetime("CRL", source->location, list->this_update_ms(), list->next_update_ms());
        if (!loaded->failure.empty()) {
          expiry.expires_at_ms = std::min(expiry.expires_at_ms, loaded->loaded_at_ms + options_.expiry_ms);
          expiry.warn_at_ms = std::min(expiry.warn_at_ms, loaded->loaded_at_ms);
        }
        expiries.push_back(std::move(expiry));
      }
    }
    return expiries;
  }

  // An intermediate authority's list is loaded before that of its certificates.
  [[nodiscard]] MonotonicTime wait_deadline() const override {
    return clock_->now() + std::chrono::milliseconds((2 * options_.timeout_ms) + 1000);
  }
  [[nodiscard]] bool has_passed(MonotonicTime deadline) const override { return clock_->now() >= deadline; }

  [[nodiscard]] bool is_idle() {
    const ShortLock lock(lock_);
    return std::ranges::all_of(loaders_, [](const Loader& loader) { return loader.jobs == 0; });
  }

 private:
  struct Loader {
    std::unique_ptr<runtime::IoThread> thread;
    std::size_t jobs = 0;
  };

  // The files, and the distribution points that a peer has needed lately.
  using SourceStates = std::vector<std::pair<std::shared_ptr<CrlSource>, std::shared_ptr<const LoadedCrls>>>;
  SourceStates sources_in_use(MonotonicTime now) {
    SourceStates states;
    const ShortLock lock(lock_);
    for (const auto& file : files_) states.emplace_back(file, file->loaded);
    for (const auto& [key, point] : points_) {
      if (now - point->used_at < kPointIdleTime) states.emplace_back(point, point->loaded);
    }
    return states;
  }

  [[nodiscard]] bool is_reload_overdue(const CrlSource& source, const LoadedCrls& loaded, MonotonicTime now) const {
    const Duration interval = source.link ? std::chrono::milliseconds(options_.refresh_ms) : kCrlFileInterval;
    return !loaded.attempted_at || now - *loaded.attempted_at >= interval;
  }

  std::shared_ptr<CrlSource> find_point(const std::string& url, const ChainLink& link, bool may_add) {
    const std::string key = link.issuer_id + url;
    std::shared_ptr<CrlSource> evicted;  // freed after the lock
    const ShortLock lock(lock_);
    if (const auto found = points_.find(key); found != points_.end()) return found->second;
    if (!may_add) return nullptr;
    if (points_.size() >= kMaxDistributionPoints) {
      const auto oldest = std::ranges::min_element(points_, {}, [](const auto& one) { return one.second->used_at; });
      if (oldest->second->is_loading) return nullptr;
      evicted = std::move(oldest->second);
      points_.erase(oldest);
    }
    return points_[key] = std::make_shared<CrlSource>(CrlSource{.location = url, .link = link});
  }

  // Adds what the source says, and starts its reload if that is due.
  void consult(const std::shared_ptr<CrlSource>& source, const ChainLink& link, CrlEvidence& evidence) {
    const MonotonicTime now = clock_->now();
    const std::int64_t now_ms = clock_->wall_ms();
    std::shared_ptr<const LoadedCrls> loaded;
    {
      const ShortLock lock(lock_);
      loaded = source->loaded;
      source->used_at = now;
    }
    const bool is_abandoned = now - loaded->loaded_at >= std::chrono::milliseconds(options_.expiry_ms);
    const bool is_partial = source->link && link.partial_urls.contains(source->location);
    bool is_covered = false;
    bool is_unverified = false;
    std::string_view problem = "has none that this issuer has signed for it";
    for (const auto& list : loaded->lists) {
      if (list->is_slow_to_verify(link)) {
        is_unverified = true;
        continue;
      }
      if (!list->is_from_issuer_of(link)) continue;
      evidence.is_revoked = evidence.is_revoked || list->revokes(link);
      if (is_partial || !list->covers(link)) continue;
      is_covered = is_covered || (list->is_current(now_ms) && !is_abandoned);
      problem = "has one that has expired or is not valid yet";
    }
    const Duration age = loaded->attempted_at ? now - *loaded->attempted_at : Duration::max();
    const bool is_overdue = is_unverified || is_reload_overdue(*source, *loaded, now);
    const bool is_due =
        is_overdue || (age >= kCrlRetryInterval && ((!is_covered && !is_partial) || !loaded->failure.empty()));
    if (is_unverified) add_issuer(*source, link);
    if (is_due) start_reload(source, loaded);
    // As in Java, a later distribution point replaces an earlier one only if that has failed, not if it is slower.
    evidence.is_awaited =
        evidence.is_awaited || (is_overdue && loaded->failure.empty() && !evidence.is_covered_recently);
    evidence.is_covered = evidence.is_covered || is_covered;
    evidence.is_covered_recently = evidence.is_covered_recently || (is_covered && !is_overdue);
    evidence.is_overdue = evidence.is_overdue || is_overdue;
    evidence.is_loading = evidence.is_loading || is_due;
    if (is_covered) return;
    evidence.problems += loaded->failure.empty()
                             ? fmt::format("; {} {}", source->location, problem)
                             : fmt::format("; cannot load {}: {}", source->location, loaded->failure);
  }

  void add_issuer(CrlSource& source, const ChainLink& link) {
    const ShortLock lock(lock_);
    if (source.issuers.contains(link.issuer_id)) return;
    if (source.issuers.size() >= kMaxIssuersOfSource) source.issuers.clear();
    source.issuers.emplace(link.issuer_id, link);
  }

  // Blocks. The lists remember the results.
  void verify_for_issuers(const CrlSource& source, const CrlSet& lists) {
    std::map<std::string, ChainLink> issuers;
    {
      const ShortLock lock(lock_);
      issuers = source.issuers;
    }
    for (const auto& [id, link] : issuers) {
      for (const auto& list : lists) static_cast<void>(list->is_from_issuer_of(link));
    }
  }

  void start_reload(const std::shared_ptr<CrlSource>& source, const std::shared_ptr<const LoadedCrls>& before) {
    const ShortLock lock(lock_);
    if (source->loaded != before || std::exchange(source->is_loading, true)) return;
    // The first one reads files, so that they never wait for a server.
    Loader& loader = source->link ? *std::ranges::min_element(loaders_.begin() + 1, loaders_.end(), {}, &Loader::jobs)
                                  : loaders_.front();
    if (!loader.thread) loader.thread = runtime::make_live_io_thread("tls-crl");
    ++loader.jobs;
    loader.thread->post([this, source, before, &loader] {
      if (is_cancelled_) return;
      auto after = load(*source, *before);
      verify_for_issuers(*source, after->lists);
      if (!is_cancelled_) log_change(*source, *before, *after);
      const ShortLock relock(lock_);
      source->loaded = std::move(after);
      source->is_loading = false;
      --loader.jobs;
    });
  }

  static void log_change(const CrlSource& source, const LoadedCrls& before, const LoadedCrls& after) {
    if (!after.failure.empty() && before.failure.empty()) {
      log::error("security", "Cannot load the CRL {}: {}", source.location, after.failure);
    } else if (after.failure.empty() && before.attempted_at &&
               (after.digest != before.digest || !before.failure.empty())) {
      log::info("security", "Reloaded the CRL {}", source.location);
    }
  }

  // These two block.
  std::shared_ptr<const LoadedCrls> load(const CrlSource& source, LoadedCrls state) const {
    const Result<> updated = update(source, state);
    state.failure = updated ? "" : updated.error().message;
    state.attempted_at = clock_->now();
    if (updated) {
      state.loaded_at = *state.attempted_at;
      state.loaded_at_ms = clock_->wall_ms();
    }
    return std::make_shared<const LoadedCrls>(std::move(state));
  }

  Result<> update(const CrlSource& source, LoadedCrls& state) const {
    DOHLE_ASSIGN(const std::string content, source.link
                                                ? download_({.url = source.location,
                                                             .proxy = options_.proxy,
                                                             .non_proxy_hosts = options_.non_proxy_hosts,
                                                             .timeout = std::chrono::milliseconds(options_.timeout_ms),
                                                             .max_bytes = kMaxCrlBytes,
                                                             .is_cancelled = &is_cancelled_})
                                                : runtime::read_file(*file_system_, source.location, kMaxCrlBytes));
    std::array<std::uint8_t, 32> digest{};
    EVP_Digest(content.data(), content.size(), digest.data(), nullptr, EVP_sha256(), nullptr);
    if (as_text(digest) == state.digest) return {};
    DOHLE_ASSIGN(CrlSet lists, parse_crls(content));
    if (source.link) {
      DOHLE_ASSIGN(lists, accept_download(std::move(lists), *source.link, state.lists, clock_->wall_ms()));
    }
    state.lists = std::move(lists);
    state.digest = as_text(digest);
    return {};
  }

  CrlOptions options_;
  CrlDownloader download_;
  std::unique_ptr<runtime::Clock> clock_ = runtime::make_system_clock();
  std::unique_ptr<runtime::FileSystem> file_system_ = runtime::make_system_files();
  std::vector<std::shared_ptr<CrlSource>> files_;
  std::atomic<bool> is_cancelled_ = false;
  std::atomic<int> lock_ = 0;
  std::map<std::string, std::shared_ptr<CrlSource>> points_;  // by issuer and URL
  std::array<Loader, 1 + kDownloadThreads> loaders_;
};

struct SharedCheckers {
  std::atomic<int> lock = 0;
  std::map<PropertyMap, std::shared_ptr<CachingChecker>> by_settings;
};

SharedCheckers& shared_checkers() {
  static SharedCheckers checkers;
  return checkers;
}

// Null unless a context or a connection uses a checker with `settings`.
std::shared_ptr<RevocationChecker> find_checker_in_use(const PropertyMap& settings) {
  SharedCheckers& all = shared_checkers();
  const ShortLock lock(all.lock);
  const auto found = all.by_settings.find(settings);
  return found != all.by_settings.end() && found->second.use_count() > 1 ? found->second : nullptr;
}

// The checker that exists for `settings`; if there is none, `made` becomes it. Destroying a checker waits for its
// downloads, so the last connection on a shard must not do that: unused ones are destroyed here, once they are idle.
std::shared_ptr<RevocationChecker> share_checker(const PropertyMap& settings,
                                                 const std::shared_ptr<CachingChecker>& made) {
  auto& checkers = shared_checkers().by_settings;
  std::vector<std::shared_ptr<CachingChecker>> unused;  // destroyed after the lock
  const ShortLock lock(shared_checkers().lock);
  std::shared_ptr<CachingChecker> shared = checkers.try_emplace(settings, made).first->second;
  for (auto& [key, checker] : checkers) {
    if (checker.use_count() == 1 && checker->is_idle()) unused.push_back(std::move(checker));
  }
  std::erase_if(checkers, [](const auto& entry) { return entry.second == nullptr; });
  return shared;
}

}  // namespace

std::shared_ptr<const PeerChain> verified_chain_of(const ssl_st& connection) {
  const STACK_OF(X509)* chain = SSL_get0_verified_chain(&connection);
  if (sk_X509_num(chain) <= 0 || SSL_get_verify_result(&connection) != X509_V_OK) return nullptr;
  return std::make_shared<const PeerChain>(describe_chain(*chain));
}

bool is_same_chain(const PeerChain& one, const PeerChain& other) {
  return std::ranges::equal(one.links, other.links, [](const ChainLink& a, const ChainLink& b) {
    return a.issuer_id == b.issuer_id && X509_cmp(a.certificate.get(), b.certificate.get()) == 0;
  });
}

Result<std::shared_ptr<RevocationChecker>> RevocationChecker::open(const PropertyMap& settings,
                                                                   CrlDownloader download) {
  const PropertyMap own = settings_under(settings, "ssl.crl.");
  if (own.empty()) return nullptr;
  DOHLE_ASSIGN(CrlOptions options, read_crl_options(settings));
  if (options.files.empty() && !options.uses_distribution_points) return nullptr;
  if (options.uses_distribution_points && download == nullptr) {
    return fail(Errc::kInvalidConfig, "ssl.crl.distribution.points is not supported for this connection");
  }
  if (auto running = find_checker_in_use(own)) return running;
  const auto made = std::make_shared<CachingChecker>(std::move(options), download);
  DOHLE_TRY(made->load_files());
  return share_checker(own, made);
}

}  // namespace dohle::tls
