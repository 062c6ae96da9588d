package harness;

import java.io.IOException;
import java.net.*;
import java.nio.charset.StandardCharsets;
import java.util.function.Supplier;
import org.apache.kafka.common.message.*;

/** Replaces a test's principal builder: accepts plain connections, and logs each in to the node as the user that the builder names. */
final class Relay {
  static final String PASSWORD = "test";

  private interface Work { void run() throws IOException; }

  static ServerSocket open(int port, int nodePort, Supplier<String> user) throws IOException {
    var server = new ServerSocket(port, 50, Node.LOOPBACK);
    spawn(() -> {
      for (;;) {
        Socket client = server.accept();
        spawn(() -> forward(client, nodePort, user.get()));
      }
    });
    return server;
  }

  private static void forward(Socket client, int nodePort, String user) throws IOException {
    try (client; var node = new Socket(Node.LOOPBACK, nodePort)) {
      client.setTcpNoDelay(true);
      node.setTcpNoDelay(true);
      Wire.call(node, new SaslHandshakeRequestData().setMechanism("PLAIN"), 1);
      byte[] login = ("\0" + user + "\0" + PASSWORD).getBytes(StandardCharsets.UTF_8);
      SaslAuthenticateResponseData response = Wire.call(node, new SaslAuthenticateRequestData().setAuthBytes(login), 1);
      if (response.errorCode() != 0) Unsupported.note("a principal builder that changes its result");
      spawn(() -> {
        try (node) {
          client.getInputStream().transferTo(node.getOutputStream());
        }
      });
      node.getInputStream().transferTo(client.getOutputStream());
    }
  }

  private static void spawn(Work work) {
    var thread = new Thread(() -> {
      try {
        work.run();
      } catch (IOException closed) {
        // One side has gone, and the other is closed with it.
      }
    }, "relay");
    thread.setDaemon(true);
    thread.start();
  }
}
