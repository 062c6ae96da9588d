#include <runtime/live/program.h>

#include <fcntl.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "errno_error.h"

namespace dohle::runtime {
namespace {

constexpr int kStepMs = 100;
constexpr std::size_t kReadBytes = 64U << 10U;
constexpr std::size_t kLongestComplaint = 4U << 10U;

// Closes what is left of them.
struct Pipe {
  Pipe() = default;
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;
  ~Pipe() {
    for (const int end : ends) {
      if (end >= 0) ::close(end);
    }
  }
  [[nodiscard]] Result<> open() {
    if (::pipe2(ends.data(), O_CLOEXEC) != 0) return system_failure("open a pipe", errno);
    return {};
  }
  int take(std::size_t end) { return std::exchange(ends[end], -1); }
  std::array<int, 2> ends{-1, -1};
};

// In the copy of this process that becomes the program: only what is safe while other threads may hold locks.
[[noreturn]] void become(char* const* command, int input, int output, int complaints, int failure) {
  ::setpgid(0, 0);
  ::prctl(PR_SET_PDEATHSIG, SIGKILL);  // NOLINT(cppcoreguidelines-pro-type-vararg)
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  ::signal(SIGPIPE, SIG_DFL);
  const bool is_ready =
      ::dup2(input, STDIN_FILENO) >= 0 && ::dup2(output, STDOUT_FILENO) >= 0 && ::dup2(complaints, STDERR_FILENO) >= 0;
  if (is_ready) ::execv(command[0], command);
  const int error = errno;
  static_cast<void>(!::write(failure, &error, sizeof(error)));
  ::_exit(1);
}

}  // namespace

ProgramInput::~ProgramInput() { ::close(descriptor_); }

Result<> ProgramInput::write(std::string_view text) {
  const auto hold = monitor_.enter();
  while (!text.empty()) {
    const ssize_t sent = ::write(descriptor_, text.data(), text.size());
    if (sent < 0 && errno != EAGAIN && errno != EINTR) return system_failure("write to a program", errno);
    if (sent > 0) text.remove_prefix(static_cast<std::size_t>(sent));
    pollfd writable{descriptor_, POLLOUT, 0};
    if (!text.empty()) ::poll(&writable, 1, kStepMs);
  }
  return {};
}

Result<std::shared_ptr<ProgramInput>> Program::open_input() const {
  const int copy = ::fcntl(input_, F_DUPFD_CLOEXEC, 0);  // NOLINT(cppcoreguidelines-pro-type-vararg)
  if (copy < 0) return system_failure("open a program's input", errno);
  return std::make_shared<ProgramInput>(copy);
}

Result<std::string> make_private_directory(std::string_view prefix) {
  const char* variable = std::getenv("TMPDIR");
  const std::string parent = variable == nullptr || *variable == '\0' ? "/tmp" : variable;
  std::string path = parent + "/" + std::string(prefix) + "-XXXXXX";
  if (::mkdtemp(path.data()) == nullptr) return system_failure("create a directory in TMPDIR, " + parent, errno);
  return path;
}

Result<std::unique_ptr<Program>> Program::start(ProgramOptions options) {
  std::unique_ptr<Program> out(new Program(std::move(options)));
  DOHLE_TRY(out->run());
  return out;
}

Result<> Program::run() {
  std::vector<char*> command;
  for (std::string& part : options_.command) command.push_back(part.data());
  command.push_back(nullptr);
  Pipe input;
  Pipe output;
  Pipe complaints;
  Pipe failure;  // closed when the program runs
  for (Pipe* pipe : {&input, &output, &complaints, &failure}) DOHLE_TRY(pipe->open());
  process_ = ::fork();
  if (process_ < 0) return system_failure("start " + options_.command.front(), errno);
  if (process_ == 0) become(command.data(), input.ends[0], output.ends[1], complaints.ends[1], failure.ends[1]);
  ::setpgid(process_, process_);  // both do, so that it is done for whoever needs it first
  ::close(failure.take(1));
  int error = 0;
  if (::read(failure.ends[0], &error, sizeof(error)) == sizeof(error)) {
    ::waitpid(std::exchange(process_, -1), nullptr, 0);
    return system_failure("start " + options_.command.front(), error);
  }
  input_ = input.take(1);
  output_ = output.take(0);
  complaints_ = complaints.take(0);
  for (const int end : {input_, output_, complaints_}) ::fcntl(end, F_SETFL, O_NONBLOCK);  // NOLINT
  return {};
}

Program::~Program() {
  if (input_ >= 0) ::close(input_);
  if (process_ > 0 && !wait_for_end(options_.time_to_end)) {
    ::kill(-process_, SIGTERM);
    static_cast<void>(wait_for_end(options_.time_to_end / 5));
  }
  if (process_ > 0) {
    ::kill(-process_, SIGKILL);
    ::waitpid(process_, nullptr, 0);
  }
  for (const int end : {output_, complaints_}) {
    if (end >= 0) ::close(end);
  }
}

// What it still has to say is read meanwhile: else it would wait for us.
bool Program::wait_for_end(Duration at_most) {
  constexpr Duration kStep = std::chrono::milliseconds(20);
  for (Duration waited{}; waited <= at_most; waited += kStep) {
    if (::waitpid(process_, &status_, WNOHANG) == process_) {
      ::kill(-std::exchange(process_, -1), SIGKILL);  // what it has left behind
      return true;
    }
    std::array<char, kReadBytes> unread{};
    while (::read(output_, unread.data(), unread.size()) > 0) {
    }
    take_complaints();
    ::poll(nullptr, 0, 20);
  }
  return false;
}

Result<std::string> Program::ask(std::string_view line, const std::function<bool()>& goes_on) {
  std::string whole(line);
  whole += '\n';
  return transfer(whole, goes_on);
}

Result<std::string> Program::transfer(std::string_view to_send, const std::function<bool()>& goes_on) {
  for (;;) {
    const std::size_t end = answer_.find('\n', searched_);
    if (to_send.empty() && end != std::string::npos) {
      std::string out = answer_.substr(0, end);
      answer_.erase(0, end + 1);
      searched_ = 0;
      if (out.ends_with('\r')) out.pop_back();
      return out;
    }
    searched_ = end == std::string::npos ? answer_.size() : end;
    if (answer_.size() > options_.longest_answer) return fail(Errc::kMalformed, "the program's response is too large");
    if (!goes_on()) return fail(Errc::kCancelled, "the program is being stopped");
    DOHLE_TRY(exchange(to_send));
  }
}

Result<> Program::exchange(std::string_view& to_send) {
  if (input_ < 0) return ended();
  std::array<pollfd, 3> ends{pollfd{output_, POLLIN, 0}, pollfd{complaints_, POLLIN, 0},
                             pollfd{to_send.empty() ? -1 : input_, POLLOUT, 0}};
  if (::poll(ends.data(), ends.size(), kStepMs) < 0 && errno != EINTR)
    return system_failure("wait for a program", errno);
  if (ends[1].revents != 0) take_complaints();
  if (ends[2].revents != 0) {
    const ssize_t sent = ::write(input_, to_send.data(), to_send.size());
    if (sent > 0) to_send.remove_prefix(static_cast<std::size_t>(sent));
    if (sent < 0 && errno != EAGAIN && errno != EINTR) return ended();
  }
  return ends[0].revents != 0 ? take_answer() : Result<>();
}

Result<> Program::take_answer() {
  const std::size_t before = answer_.size();
  answer_.resize(before + kReadBytes);
  const ssize_t got = ::read(output_, answer_.data() + before, kReadBytes);
  answer_.resize(before + static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  if (got > 0 || (got < 0 && (errno == EAGAIN || errno == EINTR))) return {};
  return ended();
}

void Program::take_complaints() {
  std::array<char, 4096> bytes{};
  for (ssize_t got = 0; complaints_ >= 0 && (got = ::read(complaints_, bytes.data(), bytes.size())) != 0;) {
    if (got < 0) return;
    for (const char c : std::string_view(bytes.data(), static_cast<std::size_t>(got))) {
      if (c != '\n' && complaint_.size() < kLongestComplaint) complaint_ += c;
      if (c != '\n' || complaint_.empty()) continue;
      if (options_.on_complaint) options_.on_complaint(complaint_);
      last_complaint_ = std::exchange(complaint_, {});
    }
  }
  // Its end has come: a pipe that is closed would be ready for ever.
  if (complaints_ >= 0) ::close(std::exchange(complaints_, -1));
}

std::unexpected<Error> Program::ended() {
  if (input_ >= 0) ::close(std::exchange(input_, -1));
  if (process_ > 0 && !wait_for_end(std::chrono::seconds(1))) {
    return fail(Errc::kClosed, "the program has closed its standard output");
  }
  take_complaints();
  std::string how = WIFSIGNALED(status_) ? "was ended by signal " + std::to_string(WTERMSIG(status_))
                                         : "has ended with status " + std::to_string(WEXITSTATUS(status_));
  if (!last_complaint_.empty()) how += ": " + last_complaint_;
  return fail(Errc::kClosed, "the program " + how);
}

}  // namespace dohle::runtime
