package dev.muster.runtime.tls;

import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;

/**
 * Explains why a certificate is rejected because of its key usage extensions (RFC 5280, sections 4.2.1.3 and 4.2.1.12).
 */
final class CertificateUsage {
    private static final String ANY_PURPOSE = "2.5.29.37.0";
    private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
    private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";
    private static final int DIGITAL_SIGNATURE = 0;

    private CertificateUsage() {}

    /**
     * Returns why a node cannot use the certificate, with the remedy. The text is phrased to follow "the certificate".
     */
    static Optional<String> findUsageProblem(X509Certificate certificate) {
        boolean[] keyUsage = certificate.getKeyUsage();
        if (keyUsage != null && !keyUsage[DIGITAL_SIGNATURE]) {
            return Optional.of("does not allow signatures; issue one with the key usage digitalSignature");
        }
        return findMissingPurpose(certificate);
    }

    /** Like {@link #findUsageProblem}, but checks only the extended key usage. */
    static Optional<String> findMissingPurpose(X509Certificate certificate) {
        List<String> purposes;
        try {
            purposes = certificate.getExtendedKeyUsage();
        } catch (CertificateParsingException e) {
            return Optional.of("has a malformed extended key usage; issue a new one");
        }
        if (purposes == null
                || purposes.contains(ANY_PURPOSE)
                || purposes.containsAll(List.of(SERVER_AUTH, CLIENT_AUTH))) {
            return Optional.empty();
        }
        return Optional.of("is not valid for TLS " + (purposes.contains(CLIENT_AUTH) ? "servers" : "clients")
                + ", but every node is both client and server; issue one with the extended key usages serverAuth and"
                + " clientAuth");
    }
}
