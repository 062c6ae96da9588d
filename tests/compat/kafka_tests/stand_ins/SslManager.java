package org.apache.kafka.common.test;

import java.io.File;
import java.util.*;
import org.apache.kafka.common.network.ConnectionMode;
import org.apache.kafka.test.TestSslUtils.SslConfigsBuilder;

/** Replaces Kafka's class of this name, which creates stores for every cluster, also without TLS. This creates them once, when they are first read. */
public class SslManager {
  private static File trustStore;
  private static Map<String, Object> serverSettings;

  public Map<String, Object> createSslConfig() {
    return new AbstractMap<>() {
      @Override public Set<Map.Entry<String, Object>> entrySet() { return serverSettings().entrySet(); }
    };
  }

  private static synchronized Map<String, Object> serverSettings() {
    if (serverSettings != null) return serverSettings;
    try {
      trustStore = File.createTempFile("trusted", ".jks");
      return serverSettings = new SslConfigsBuilder(ConnectionMode.SERVER).createNewTrustStore(trustStore).build();
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  public Map<String, Object> createClientSslConfig() throws Exception {
    return new SslConfigsBuilder(ConnectionMode.CLIENT).useExistingTrustStore(trustStore).build();
  }

  public void close() {}
}
