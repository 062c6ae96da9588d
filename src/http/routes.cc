#include <utility>

#include <base/check.h>
#include <base/percent.h>
#include <base/tokens.h>
#include <fmt/format.h>

#include <http/server.h>

namespace dohle::http {

namespace {

std::vector<std::string_view> split(std::string_view path) {
  take_prefix(path, "/");
  return split_fields(path, '/');
}

// Decoded after they were split: a name may hold a slash. One at the end of the path does not count.
std::optional<std::vector<std::string>> decode(std::string_view path) {
  std::vector<std::string> out;
  for (const auto segment : split(path)) {
    auto decoded = decode_percent(segment);
    if (!decoded) return std::nullopt;
    out.push_back(std::move(*decoded));
  }
  if (out.size() > 1 && out.back().empty()) out.pop_back();
  return out;
}

}  // namespace

void Routes::add(const std::string& method, const std::string& path, Handler handler) {
  add_any(method, path, [handler = std::move(handler)](const Request& request, Stream* /*stream*/) { return handler(request); });
}

void Routes::add_with_stream(const std::string& method, const std::string& path, StreamHandler handler) {
  add_any(method, path, [handler = std::move(handler)](const Request& request, Stream* stream) {
    DOHLE_CHECK(stream != nullptr);
    return handler(request, *stream);
  });
}

void Routes::add_any(const std::string& method, const std::string& path, AnyHandler handler) {
  Node* at = &root_;
  for (const auto segment : split(path)) {
    if (!segment.starts_with('{')) {
      at = &at->segments[std::string(segment)];
      continue;
    }
    at->parameter = segment.substr(1, segment.size() - 2);
    if (!at->any) at->any = std::make_unique<Node>();
    at = at->any.get();
  }
  at->path = path;
  at->handlers[method] = std::move(handler);
}

const Routes::Node* Routes::find(const Node& from, std::span<const std::string> segments,
                                 std::map<std::string, std::string>& parameters) {
  if (segments.empty()) return from.handlers.empty() ? nullptr : &from;
  if (const auto named = from.segments.find(segments.front()); named != from.segments.end()) {
    if (const Node* found = find(named->second, segments.subspan(1), parameters)) return found;
  }
  if (!from.any || segments.front().empty()) return nullptr;
  const Node* found = find(*from.any, segments.subspan(1), parameters);
  if (found != nullptr) parameters.insert_or_assign(from.parameter, segments.front());
  return found;
}

runtime::Task<Response> Routes::answer(Request& request, Stream* stream) const {
  const auto segments = decode(request.path);
  if (!segments) co_return refuse(400, "the path has a percent sign without two hexadecimal digits after it");
  const Node* found = find(root_, *segments, request.parameters);
  if (found == nullptr) co_return refuse(404, fmt::format("there is no {}", request.path));
  const auto handler = found->handlers.find(request.method == "HEAD" ? "GET" : request.method);
  if (handler != found->handlers.end()) {
    request.route = found->path;
    co_return co_await handler->second(request, stream);
  }
  std::string allowed;
  for (const auto& [method, unused] : found->handlers) allowed += (allowed.empty() ? "" : ", ") + method;
  if (found->handlers.contains("GET")) allowed += ", HEAD";
  auto refusal = refuse(405, fmt::format("{} allows only {}", request.path, allowed));
  refusal.headers.push_back({"Allow", std::move(allowed)});
  co_return refusal;
}

}  // namespace dohle::http
