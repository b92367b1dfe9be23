package dev.muster.runtime.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.runtime.TlsSettings;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Creates certificate authorities and the certificates that they sign, using keytool. Each name is both the alias and
 * the common name.
 */
public final class TestCertificates {
    public static final String PASSWORD = "not-a-secret";

    private final Path all;

    public TestCertificates(Path folder) {
        this.all = folder.resolve("all.p12");
    }

    /** Returns the TLS settings of a node whose key store and trust store are in {@code folder}. */
    static TlsSettings storesIn(Path folder) {
        return new TlsSettings(folder.resolve("node.p12"), folder.resolve("trust.p12"), () -> PASSWORD);
    }

    public void found(String authority) throws Exception {
        generate(authority, "-ext bc:c -validity 3650");
    }

    public void issue(String name, String authority, String options) throws Exception {
        generate(name, "-signer " + authority + " " + options);
    }

    public X509Certificate certificate(String name) throws Exception {
        return (X509Certificate) open().getCertificate(name);
    }

    public byte[] keyStore(String... names) throws Exception {
        KeyStore store = empty();
        for (String name : names) {
            put(store, name, name);
        }
        return bytes(store);
    }

    /** Returns a key store whose certificate does not match its private key. */
    byte[] mixedUp(String key, String certificate) throws Exception {
        KeyStore store = empty();
        put(store, key, certificate);
        return bytes(store);
    }

    public byte[] trustStore(String... authorities) throws Exception {
        KeyStore store = empty();
        for (String authority : authorities) {
            store.setCertificateEntry(authority, certificate(authority));
        }
        return bytes(store);
    }

    private void put(KeyStore store, String key, String certificate) throws Exception {
        KeyStore from = open();
        char[] password = PASSWORD.toCharArray();
        store.setKeyEntry(key, from.getKey(key, password), password, from.getCertificateChain(certificate));
    }

    private KeyStore open() throws Exception {
        return KeyStore.getInstance(all.toFile(), PASSWORD.toCharArray());
    }

    private static KeyStore empty() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private static byte[] bytes(KeyStore store) throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        store.store(bytes, PASSWORD.toCharArray());
        return bytes.toByteArray();
    }

    private void generate(String name, String options) throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(), "-J-XX:TieredStopAtLevel=1"));
        // Protecting the store's entries would otherwise take most of the time.
        Stream.of("keyPbe", "certPbe", "mac")
                .forEach(use -> command.add("-J-Dkeystore.pkcs12." + use + "IterationCount=1"));
        command.addAll(List.of("-genkeypair", "-keyalg", "EC", "-alias", name, "-dname", "CN=" + name));
        command.addAll(List.of("-keystore", all.toString(), "-storepass", PASSWORD));
        command.addAll(List.of(options.split(" ", -1)));
        Process keytool = new ProcessBuilder(command).redirectErrorStream(true).start();
        String said = new String(keytool.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(keytool.waitFor()).as(said).isZero();
    }
}
