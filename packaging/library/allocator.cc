// A node has an allocator of its own, and tells it to give memory back (src/runtime/live/system.cc). A program that
// uses the library keeps the one it has.
extern "C" void mi_collect(bool force);
extern "C" void mi_collect(bool /*force*/) {}
extern "C" void mi_option_set(int option, long value);
extern "C" void mi_option_set(int /*option*/, long /*value*/) {}
extern "C" void mi_thread_done();
extern "C" void mi_thread_done() {}
