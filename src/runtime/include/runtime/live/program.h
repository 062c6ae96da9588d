// Program: another program that this process runs and talks to, a line there and a line back. Whatever it does, this
// process goes on.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <runtime/clock.h>
#include <runtime/live/monitor.h>

namespace dohle::runtime {

struct ProgramOptions {
  std::vector<std::string> command;                         // its file, and what it is called with
  std::size_t longest_answer = 64U << 20U;                  // bytes; more is an error
  std::function<void(std::string_view)> on_complaint = {};  // each line of its standard error, inside ask()
  Duration time_to_end = std::chrono::seconds(5);           // after its input has ended; then it is killed
};

// A program's standard input, for other threads. Thread-safe. The input does not end while this object exists.
class ProgramInput {
 public:
  explicit ProgramInput(int descriptor) : descriptor_(descriptor) {}
  ~ProgramInput();
  // Blocks until all of `text` is written, or the program has ended.
  [[nodiscard]] Result<> write(std::string_view text);

 private:
  Monitor monitor_;
  int descriptor_;
};

// Creates a directory for a program's files in TMPDIR, which only this user can access.
[[nodiscard]] Result<std::string> make_private_directory(std::string_view prefix);

// For one thread, which stays as long as it does: the program is killed with it, and with this process.
class Program {
 public:
  // kNotFound, kPermissionDenied ... when it cannot be run.
  [[nodiscard]] static Result<std::unique_ptr<Program>> start(ProgramOptions options);
  // Ends its input, and waits until it and all that it has started have ended.
  ~Program();
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // Sends a line and returns the one that comes back, both without their end. kClosed when the program has ended, with
  // its exit status and last complaint; kCancelled when `goes_on`, which is asked several times a second, says so.
  [[nodiscard]] Result<std::string> ask(std::string_view line, const std::function<bool()>& goes_on);
  // Like ask(), without sending.
  [[nodiscard]] Result<std::string> receive(const std::function<bool()>& goes_on) { return transfer({}, goes_on); }
  [[nodiscard]] Result<std::shared_ptr<ProgramInput>> open_input() const;
  // Waits up to time_to_end for the program's end. True for exit status 0.
  [[nodiscard]] bool has_succeeded() { return (process_ < 0 || wait_for_end(options_.time_to_end)) && status_ == 0; }

 private:
  explicit Program(ProgramOptions options) : options_(std::move(options)) {}
  [[nodiscard]] Result<> run();
  [[nodiscard]] Result<std::string> transfer(std::string_view to_send, const std::function<bool()>& goes_on);
  [[nodiscard]] Result<> exchange(std::string_view& to_send);
  [[nodiscard]] Result<> take_answer();
  void take_complaints();
  [[nodiscard]] std::unexpected<Error> ended();
  bool wait_for_end(Duration at_most);

  ProgramOptions options_;
  int process_ = -1;
  int input_ = -1;  // of the program; -1: it has ended
  int output_ = -1;
  int complaints_ = -1;
  int status_ = 0;
  std::string answer_;
  std::size_t searched_ = 0;  // of it, for the end of a line
  std::string complaint_;
  std::string last_complaint_;
};

}  // namespace dohle::runtime
