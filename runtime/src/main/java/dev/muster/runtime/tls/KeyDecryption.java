package dev.muster.runtime.tls;

import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import javax.crypto.BadPaddingException;
import javax.crypto.Cipher;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.IvParameterSpec;
import javax.crypto.spec.PBEKeySpec;
import javax.crypto.spec.SecretKeySpec;

/**
 * Decrypts private keys as OpenSSL encrypts them. The JDK's {@code EncryptedPrivateKeyInfo} is not enough: it lacks
 * PBES2 with Triple DES, which {@code openssl req} writes by default in OpenSSL 3.0.
 */
final class KeyDecryption {
    /** Bounds the time that a damaged file can cost. OpenSSL's default is 2,048. */
    private static final int MAX_ITERATIONS = 5_000_000;

    private static final String PBES2 = "2a864886f70d01050d"; // 1.2.840.113549.1.5.13
    private static final String PBKDF2 = "2a864886f70d01050c"; // 1.2.840.113549.1.5.12
    // The DER encoding of OID 1.2.840.113549.2.7. The OIDs of the SHA-2 variants below end in .8 to .11.
    private static final String HMAC_SHA1 = "2a864886f70d0207";
    private static final Map<String, String> DERIVATIONS = Map.ofEntries(
            Map.entry(HMAC_SHA1, "PBKDF2WithHmacSHA1"),
            Map.entry("2a864886f70d0208", "PBKDF2WithHmacSHA224"),
            Map.entry("2a864886f70d0209", "PBKDF2WithHmacSHA256"),
            Map.entry("2a864886f70d020a", "PBKDF2WithHmacSHA384"),
            Map.entry("2a864886f70d020b", "PBKDF2WithHmacSHA512"));

    private static final List<Scheme> SCHEMES = List.of(
            new Scheme("AES-128-CBC", "608648016503040102", "AES", 16),
            new Scheme("AES-192-CBC", "608648016503040116", "AES", 24),
            new Scheme("AES-256-CBC", "60864801650304012a", "AES", 32),
            new Scheme("DES-EDE3-CBC", "2a864886f70d0307", "DESede", 24));

    private record Scheme(String openSslName, String identifier, String algorithm, int keyBytes) {}

    private KeyDecryption() {}

    /** Decrypts an EncryptedPrivateKeyInfo that uses PBES2 with PBKDF2 (RFC 8018, appendices A.2 and A.4). */
    static byte[] decryptPkcs8(byte[] encrypted, String password) throws PemException, GeneralSecurityException {
        Der info = Der.parse(encrypted);
        if (!info.child(0).child(0).hex().equals(PBES2)) {
            throw unsupportedEncryption();
        }
        Der derivation = info.child(0).child(1).child(0);
        Der encryption = info.child(0).child(1).child(1);
        Scheme scheme = findScheme(
                candidate -> candidate.identifier().equals(encryption.child(0).hex()));
        if (!derivation.child(0).hex().equals(PBKDF2)) {
            throw unsupportedEncryption();
        }
        byte[] key = deriveKeyWithPbkdf2(derivation.child(1), password, scheme.keyBytes());
        return decrypt(scheme, key, encryption.child(1).content(), info.child(1).content(), password);
    }

    /**
     * Decrypts a key in OpenSSL's traditional format, whose key derivation is EVP_BytesToKey with one round of MD5.
     *
     * @param dekInfo the DEK-Info header: the cipher, a comma, and the initialization vector in hex
     */
    static byte[] decryptTraditional(byte[] encrypted, String dekInfo, String password)
            throws PemException, GeneralSecurityException {
        Scheme scheme = findScheme(candidate -> dekInfo.startsWith(candidate.openSslName() + ","));
        byte[] iv = HexFormat.of().parseHex(dekInfo.substring(dekInfo.indexOf(',') + 1));
        MessageDigest md5 = MessageDigest.getInstance("MD5");
        ByteArrayOutputStream key = new ByteArrayOutputStream();
        byte[] digest = {};
        while (key.size() < scheme.keyBytes()) {
            md5.update(digest);
            md5.update(password.getBytes(StandardCharsets.UTF_8));
            md5.update(iv, 0, 8);
            digest = md5.digest();
            key.writeBytes(digest);
        }
        return decrypt(scheme, key.toByteArray(), iv, encrypted, password);
    }

    private static byte[] deriveKeyWithPbkdf2(Der parameters, String password, int keyBytes)
            throws PemException, GeneralSecurityException {
        String algorithm = DERIVATIONS.get(parameters.children().stream()
                .filter(field -> field.tag() == Der.SEQUENCE)
                .map(function -> function.child(0).hex())
                .findFirst()
                .orElse(HMAC_SHA1));
        if (algorithm == null) {
            throw unsupportedEncryption();
        }
        BigInteger iterations = parameters.child(1).integer();
        if (iterations.abs().compareTo(BigInteger.valueOf(MAX_ITERATIONS)) > 0) {
            throw new PemException("its key derivation has more than " + MAX_ITERATIONS
                    + " iterations; encrypt the key again with openssl pkcs8 -topk8");
        }
        PBEKeySpec spec = new PBEKeySpec(
                password.toCharArray(), parameters.child(0).content(), iterations.intValue(), 8 * keyBytes);
        return SecretKeyFactory.getInstance(algorithm).generateSecret(spec).getEncoded();
    }

    @SuppressWarnings("InsecureCryptoUsage") // the file dictates the cipher, and nothing is encrypted here
    private static byte[] decrypt(Scheme scheme, byte[] key, byte[] iv, byte[] encrypted, String password)
            throws PemException, GeneralSecurityException {
        Cipher cipher = Cipher.getInstance(scheme.algorithm() + "/CBC/PKCS5Padding");
        cipher.init(
                Cipher.DECRYPT_MODE,
                new SecretKeySpec(key, 0, scheme.keyBytes(), scheme.algorithm()),
                new IvParameterSpec(iv));
        try {
            byte[] plain = cipher.doFinal(encrypted);
            Der.parse(plain); // one wrong password in 256 yields valid padding
            return plain;
        } catch (BadPaddingException | IllegalArgumentException e) {
            throw new PemException(
                    password.isEmpty()
                            ? "its private key is encrypted; set muster.tls.password"
                            : "the password does not decrypt its private key; correct muster.tls.password",
                    e);
        }
    }

    private static Scheme findScheme(Predicate<Scheme> filter) throws PemException {
        return SCHEMES.stream().filter(filter).findFirst().orElseThrow(KeyDecryption::unsupportedEncryption);
    }

    private static PemException unsupportedEncryption() {
        return new PemException("the encryption of its private key is not supported; convert the key with"
                + " openssl pkcs8 -topk8 -v2 aes-256-cbc");
    }
}
