package harness;

import java.io.*;
import java.net.Socket;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.*;
import org.apache.kafka.common.requests.*;

/** One request and its response, without a client's threads and metadata. */
final class Wire {
  @SuppressWarnings("unchecked")
  static <T> T call(Socket socket, ApiMessage request, int version) throws IOException {
    var header = new RequestHeader(ApiKeys.forId(request.apiKey()), (short) version, "probe", 1);
    ByteBuffer body = RequestUtils.serialize(header.data(), header.headerVersion(), request, (short) version);
    socket.getOutputStream().write(ByteBuffer.allocate(4 + body.remaining()).putInt(body.remaining()).put(body).array());
    var in = new DataInputStream(new BufferedInputStream(socket.getInputStream()));
    byte[] response = new byte[in.readInt()];
    in.readFully(response);
    return (T) AbstractResponse.parseResponse(ByteBuffer.wrap(response), header).data();
  }
}
