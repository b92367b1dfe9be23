package dev.muster.runtime.tls;

import dev.muster.runtime.StartFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECKey;
import java.security.interfaces.RSAKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds in-memory key stores from PEM files, so that the remaining code can treat all file formats alike. */
final class PemStores {
    /** The JDK requires a password for a key entry. It protects nothing, because the store is never written. */
    static final String ENTRY_PASSWORD = "in-memory";

    private PemStores() {}

    /**
     * Returns a store with the node's key and certificate chain. The certificates may be in any order.
     *
     * @param certificateFile null if the certificates are in the file of the key
     * @throws StartFailure if a file cannot be used, or no certificate belongs to the key
     */
    static KeyStore buildKeyStore(TlsStoreFile keyFile, @Nullable TlsStoreFile certificateFile, String password)
            throws GeneralSecurityException {
        PrivateKey key;
        try {
            key = PemKeys.readPrivateKey(PemBlock.parseAll(keyFile.bytes()), password);
            if (key instanceof ECKey) {
                signTestByte(key);
            }
        } catch (PemException e) {
            throw unusableFileFailure(keyFile, e);
        }
        TlsStoreFile source = certificateFile == null ? keyFile : certificateFile;
        List<X509Certificate> certificates = readCertificates(
                source, "set " + keyFile.role().setting("certificate") + " to the node's certificate, such as tls.crt");
        X509Certificate leaf = certificates.stream()
                .filter(certificate -> matchesCertificate(key, certificate))
                .max(Comparator.comparing(
                        certificate -> certificate.getNotAfter().toInstant()))
                .orElseThrow(() -> new StartFailure("no certificate in " + source.path()
                        + " belongs to the private key in " + keyFile.path() + "; replace both files together"));
        KeyStore store = emptyStore();
        store.setKeyEntry("node", key, ENTRY_PASSWORD.toCharArray(), buildChain(leaf, certificates));
        return store;
    }

    /**
     * Returns a store that trusts every certificate in the file.
     *
     * @throws StartFailure if the file cannot be used
     */
    static KeyStore buildTrustStore(TlsStoreFile file) throws GeneralSecurityException {
        KeyStore store = emptyStore();
        for (X509Certificate authority :
                readCertificates(file, "set " + file.setting() + " to the certificate authorities, such as ca.crt")) {
            store.setCertificateEntry("authority-" + store.size(), authority);
        }
        return store;
    }

    private static List<X509Certificate> readCertificates(TlsStoreFile file, String remedyIfNone) {
        try {
            List<X509Certificate> certificates = new ArrayList<>();
            for (PemBlock block : PemBlock.parseAll(file.bytes())) {
                if (block.label().equals("CERTIFICATE") || block.label().equals("X509 CERTIFICATE")) {
                    certificates.add(parseCertificate(block, certificates.size() + 1));
                } else if (block.label().equals("TRUSTED CERTIFICATE")) {
                    throw new PemException("it has a TRUSTED CERTIFICATE, whose trust settings Java would ignore;"
                            + " convert it with openssl x509 -clrtrust -clrreject");
                }
            }
            if (certificates.isEmpty()) {
                throw new PemException("it has no CERTIFICATE block; " + remedyIfNone);
            }
            return certificates;
        } catch (PemException e) {
            throw unusableFileFailure(file, e);
        }
    }

    private static X509Certificate parseCertificate(PemBlock block, int position) throws PemException {
        try {
            return (X509Certificate) CertificateFactory.getInstance("X.509")
                    .generateCertificate(new ByteArrayInputStream(block.bytes()));
        } catch (CertificateException e) {
            throw new PemException(
                    "certificate " + position + " cannot be parsed (" + e.getMessage() + "); replace it", e);
        }
    }

    /**
     * Builds the chain by following the issuers from {@code leaf}. Certificates that are not part of the chain are left
     * out.
     */
    private static X509Certificate[] buildChain(X509Certificate leaf, List<X509Certificate> certificates) {
        List<X509Certificate> chain = new ArrayList<>();
        Optional<X509Certificate> next = Optional.of(leaf);
        while (next.isPresent()) {
            X509Certificate last = next.get();
            chain.add(last);
            next = certificates.stream()
                    .filter(candidate ->
                            !hasIssued(last, last) && !chain.contains(candidate) && hasIssued(candidate, last))
                    .max(Comparator.comparing(
                            candidate -> candidate.getNotAfter().toInstant()));
        }
        return chain.toArray(X509Certificate[]::new);
    }

    private static boolean hasIssued(X509Certificate issuer, X509Certificate certificate) {
        if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
            return false;
        }
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException otherKey) {
            return false;
        }
    }

    private static boolean matchesCertificate(PrivateKey key, X509Certificate certificate) {
        if (key instanceof RSAKey rsa) {
            return certificate.getPublicKey() instanceof RSAKey other
                    && rsa.getModulus().equals(other.getModulus());
        }
        try {
            Signature verifier = signatureFor(key);
            verifier.initVerify(certificate.getPublicKey());
            verifier.update((byte) 1);
            return verifier.verify(signTestByte(key));
        } catch (GeneralSecurityException | PemException otherType) {
            return false;
        }
    }

    /** Signs one byte with an EC or EdDSA key. This fails for curves that the JDK parses but does not implement. */
    private static byte[] signTestByte(PrivateKey key) throws PemException {
        try {
            Signature signer = signatureFor(key);
            signer.initSign(key);
            signer.update((byte) 1);
            return signer.sign();
        } catch (GeneralSecurityException e) {
            throw new PemException("Java cannot sign with its private key; " + PemKeys.SUPPORTED_KEYS_HINT, e);
        }
    }

    private static Signature signatureFor(PrivateKey key) throws GeneralSecurityException {
        return Signature.getInstance(key instanceof ECKey ? "SHA256withECDSA" : "EdDSA");
    }

    private static KeyStore emptyStore() throws GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        try {
            store.load(null, null);
        } catch (IOException e) {
            throw new AssertionError("loading an empty key store performs no I/O", e);
        }
        return store;
    }

    private static StartFailure unusableFileFailure(TlsStoreFile file, PemException reason) {
        // The parsers do not know what the file is for, and name the settings of the cluster's TLS.
        String explanation = String.valueOf(reason.getMessage())
                .replace(TlsRole.NODE.setting(""), file.role().setting(""));
        return new StartFailure(
                "cannot use the PEM file " + file.path() + " (" + file.setting() + "): " + explanation, reason);
    }
}
