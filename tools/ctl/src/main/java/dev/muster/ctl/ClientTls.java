package dev.muster.ctl;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * The files for https connections.
 *
 * @param caFile null to use Java's trust store
 * @param key null if the certificate's file contains the key
 */
record ClientTls(
        @Nullable Path caFile,
        @Nullable Path certificate,
        @Nullable Path key,
        @Nullable Path passwordFile) {
    private static final int MAX_FILE_BYTES = 4 << 20;
    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----");

    boolean isEmpty() {
        return caFile == null && certificate == null && key == null && passwordFile == null;
    }

    SSLSocketFactory createSocketFactory() {
        if (certificate == null && (key != null || passwordFile != null)) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "a client key or password requires --client-cert");
        }
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    certificate == null ? null : loadKeys(certificate),
                    caFile == null ? null : trustOnly(caFile),
                    null);
            return context.getSocketFactory();
        } catch (GeneralSecurityException unsupported) {
            throw new CtlException(CtlExitCode.FAILURE, "cannot set up TLS: " + unsupported);
        }
    }

    private static TrustManager[] trustOnly(Path caFile) {
        try {
            KeyStore anchors = createStore();
            List<Certificate> certificates = parsePemCertificates(readText(caFile));
            if (certificates.isEmpty()) { // The file may be in DER format.
                certificates.addAll(CertificateFactory.getInstance("X.509")
                        .generateCertificates(new ByteArrayInputStream(read(caFile))));
            }
            for (Certificate anchor : certificates) {
                anchors.setCertificateEntry("ca-" + anchors.size(), anchor);
            }
            if (anchors.size() == 0) {
                throw new CertificateException("it contains no certificate");
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(anchors);
            return trust.getTrustManagers();
        } catch (IOException | GeneralSecurityException unreadable) {
            throw new CtlException(CtlExitCode.USAGE_ERROR, "cannot read the CA file " + caFile + ": " + unreadable);
        }
    }

    private KeyManager[] loadKeys(Path file) {
        try {
            char[] password = passwordFile == null
                    ? new char[0]
                    : readText(passwordFile).lines().findFirst().orElse("").toCharArray();
            List<Certificate> chain = parsePemCertificates(readText(file));
            KeyStore store = createStore();
            if (chain.isEmpty()) {
                loadBinaryStore(store, read(file), password);
            } else {
                store.setKeyEntry(
                        "client",
                        PemKey.parse(
                                readText(Objects.requireNonNullElse(key, file)),
                                chain.get(0).getPublicKey()),
                        password,
                        chain.toArray(Certificate[]::new));
            }
            KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, password);
            return keys.getKeyManagers();
        } catch (IOException | GeneralSecurityException unusable) {
            throw new CtlException(
                    CtlExitCode.USAGE_ERROR,
                    "cannot use the client certificate " + file + ": " + unusable.getMessage());
        }
    }

    private static void loadBinaryStore(KeyStore store, byte[] content, char[] password)
            throws GeneralSecurityException {
        try {
            store.load(new ByteArrayInputStream(content), password);
        } catch (IOException unreadable) {
            throw new KeyStoreException(
                    "it is not a PEM certificate, or a PKCS#12 or JKS file with the password in --client-password-file",
                    unreadable);
        }
        for (String alias : Collections.list(store.aliases())) {
            if (store.isKeyEntry(alias)) {
                return;
            }
        }
        throw new KeyStoreException("it has no private key");
    }

    /** Skips other blocks, because the file may also contain the key. */
    private static List<Certificate> parsePemCertificates(String text) throws CertificateException {
        List<Certificate> chain = new ArrayList<>();
        Matcher block = CERTIFICATE.matcher(text);
        while (block.find()) {
            chain.add(CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(block.group().getBytes(StandardCharsets.US_ASCII))));
        }
        return chain;
    }

    private static KeyStore createStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType()); // The default type reads PKCS#12 and JKS.
        store.load(null, null);
        return store;
    }

    private static String readText(Path file) throws IOException {
        return new String(read(file), StandardCharsets.UTF_8).replace("\uFEFF", "");
    }

    private static byte[] read(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return in.readNBytes(MAX_FILE_BYTES);
        } catch (IOException unreadable) {
            throw new IOException(file + " does not exist or is not readable", unreadable);
        }
    }
}
