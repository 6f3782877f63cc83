package muir.suites;

import java.io.IOException;
import java.security.*;
import java.security.interfaces.RSAPrivateCrtKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.security.spec.RSAPublicKeySpec;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Gives every test the same sequence of RSA keys, because generating them takes most of the CPU time of a test with TLS. */
public final class SharedKeys extends KeyPairGeneratorSpi {
    private static final Map<String, KeyPair> GENERATED = new ConcurrentHashMap<>();
    private int bits = 2048;

    static void install() {
        Provider provider = new Provider("suites", "1", "keys that tests share") {};
        provider.put("KeyPairGenerator.RSA", SharedKeys.class.getName());
        Security.insertProviderAt(provider, 1);
    }

    @Override
    public void initialize(int size, SecureRandom random) {
        bits = size;
    }

    @Override
    public KeyPair generateKeyPair() {
        TestRun test = TestRun.current();
        return GENERATED.computeIfAbsent(bits + (test.folder == null ? " before " : " in ") + test.keys.incrementAndGet(), k -> generate());
    }

    /** Uses OpenSSL. Without its optimizing compiler the JVM is so slow at this that tests with 50 keys time out. */
    private KeyPair generate() {
        try {
            Process openssl =
                new ProcessBuilder("openssl", "genpkey", "-quiet", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:" + bits).start();
            String base64 = new String(openssl.getInputStream().readAllBytes()).replaceAll("-----.*", "");
            KeyFactory factory = KeyFactory.getInstance("RSA");
            var key = (RSAPrivateCrtKey) factory.generatePrivate(new PKCS8EncodedKeySpec(Base64.getMimeDecoder().decode(base64)));
            return new KeyPair(factory.generatePublic(new RSAPublicKeySpec(key.getModulus(), key.getPublicExponent())), key);
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException("failed to generate a key with openssl", e);
        }
    }
}
