package dev.muster.runtime.tls;

import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.NoSuchAlgorithmException;
import java.security.PrivateKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the private key of a PEM file. The JDK parses only PKCS#8 (RFC 5958), so the other formats are wrapped in it.
 */
final class PemKeys {
    private static final String RSA = "2a864886f70d010101"; // 1.2.840.113549.1.1.1
    private static final String EC = "2a8648ce3d0201"; // 1.2.840.10045.2.1
    private static final Map<String, String> ALGORITHMS = Map.ofEntries(
            Map.entry(RSA, "RSA"),
            Map.entry("2a864886f70d01010a", "RSASSA-PSS"), // 1.2.840.113549.1.1.10
            Map.entry(EC, "EC"),
            Map.entry("2b6570", "Ed25519"), // 1.3.101.112
            Map.entry("2b6571", "Ed448")); // 1.3.101.113

    private static final int NULL = 0x05;
    private static final int OBJECT_IDENTIFIER = 0x06;
    private static final int EC_PARAMETERS = 0xA0;

    static final String SUPPORTED_KEYS_HINT =
            "use an RSA, Ed25519 or Ed448 key, or an EC key on the named curve P-256, P-384 or P-521";

    private PemKeys() {}

    /** Returns the only private key among the blocks; the password is used only if the key is encrypted. */
    static PrivateKey readPrivateKey(List<PemBlock> blocks, String password) throws PemException {
        List<PemBlock> keys = blocks.stream()
                .filter(block -> block.label().endsWith("PRIVATE KEY"))
                .toList();
        if (keys.isEmpty()) {
            throw new PemException("it has no private key; set muster.tls.key-store to the key, such as tls.key, and"
                    + " muster.tls.certificate to the certificate, such as tls.crt");
        }
        if (keys.size() > 1) {
            throw new PemException("it has " + keys.size() + " private keys; keep only the node's own");
        }
        try {
            byte[] pkcs8 = toPkcs8(keys.get(0), password);
            String algorithm = ALGORITHMS.get(Der.parse(pkcs8).child(1).child(0).hex());
            if (algorithm == null) {
                throw new PemException("TLS 1.3 cannot sign with this type of key; " + SUPPORTED_KEYS_HINT);
            }
            return keyFactoryFor(algorithm).generatePrivate(new PKCS8EncodedKeySpec(pkcs8));
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new PemException("its private key is damaged or not supported; " + SUPPORTED_KEYS_HINT, e);
        }
    }

    /** A runtime that jlink has built may lack the provider, which says nothing about the key. */
    static KeyFactory keyFactoryFor(String algorithm) throws PemException {
        try {
            return KeyFactory.getInstance(algorithm);
        } catch (NoSuchAlgorithmException missing) {
            throw new PemException(
                    "this Java runtime cannot read " + algorithm
                            + " keys; before JDK 22, add the module jdk.crypto.ec to it",
                    missing);
        }
    }

    private static byte[] toPkcs8(PemBlock block, String password) throws PemException, GeneralSecurityException {
        Optional<String> encryption = block.header("DEK-Info");
        byte[] key = encryption.isPresent()
                ? KeyDecryption.decryptTraditional(block.bytes(), encryption.get(), password)
                : block.bytes();
        return switch (block.label()) {
            case "PRIVATE KEY" -> key;
            case "ENCRYPTED PRIVATE KEY" -> KeyDecryption.decryptPkcs8(key, password);
            case "RSA PRIVATE KEY" -> wrapInPkcs8(key, RSA, Der.encode(NULL)); // PKCS#1, RFC 8017, appendix A.1.2
            case "EC PRIVATE KEY" -> wrapInPkcs8(key, EC, curveOf(key)); // SEC1, RFC 5915, section 3
            default ->
                throw new PemException(
                        "the format " + block.label() + " is not supported; create a key with openssl genpkey");
        };
    }

    private static byte[] curveOf(byte[] sec1) {
        return Der.parse(sec1).children().stream()
                .filter(field -> field.tag() == EC_PARAMETERS)
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("the key names no curve"))
                .content();
    }

    private static byte[] wrapInPkcs8(byte[] key, String algorithm, byte[] parameters) {
        byte[] version = Der.encode(Der.INTEGER, new byte[] {0});
        byte[] identifier = Der.encode(OBJECT_IDENTIFIER, HexFormat.of().parseHex(algorithm));
        return Der.encode(
                Der.SEQUENCE,
                version,
                Der.encode(Der.SEQUENCE, identifier, parameters),
                Der.encode(Der.OCTET_STRING, key));
    }
}
