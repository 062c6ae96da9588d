package harness;

import java.io.File;
import java.nio.file.Files;
import java.security.*;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.*;
import java.util.concurrent.atomic.AtomicInteger;

/** Hands out RSA keys in turn that OpenSSL has generated. Generating them in a JVM without its optimizing compiler would take most of a TLS test's time. */
final class KeyPool extends Provider {
  private static final AtomicInteger next = new AtomicInteger();

  KeyPool() {
    super("KeyPool", "1", "RSA keys from files");
    putService(new Service(this, "KeyPairGenerator", "RSA", Generator.class.getName(), null, null) {
      @Override public Object newInstance(Object parameter) { return new Generator(); }
    });
  }

  private static final class Generator extends KeyPairGeneratorSpi {
    @Override public void initialize(int bits, SecureRandom random) {}

    @Override public KeyPair generateKeyPair() {
      File[] files = new File(System.getProperty("harness.keys")).listFiles();
      try {
        KeyFactory factory = KeyFactory.getInstance("RSA");
        byte[] encoded = Files.readAllBytes(files[next.getAndIncrement() % files.length].toPath());
        var key = (RSAPrivateCrtKey) factory.generatePrivate(new PKCS8EncodedKeySpec(encoded));
        return new KeyPair(factory.generatePublic(new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent())), key);
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    }
  }
}
