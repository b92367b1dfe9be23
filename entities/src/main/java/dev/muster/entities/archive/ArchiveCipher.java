package dev.muster.entities.archive;

import dev.muster.entities.foundation.request.IdempotencyKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.UUID;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** Encrypts the blobs of one archive with AES-GCM, and hashes its keys. Both are stored, so neither must ever change. */
record ArchiveCipher(UUID secret) {
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;

    /** The secret is part of the hash, so that no caller can choose keys that collide. */
    long hash(IdempotencyKey key) {
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            digest.update(secretBytes());
            return ByteBuffer.wrap(digest.digest(key.text().getBytes(StandardCharsets.UTF_8)))
                    .getLong();
        } catch (GeneralSecurityException impossible) {
            throw new AssertionError("Every Java platform has SHA-256", impossible);
        }
    }

    /** The number is the nonce, so it must not be used for two blobs. */
    byte[] encrypt(long number, byte[] plain) {
        return apply(Cipher.ENCRYPT_MODE, number, plain);
    }

    /**
     * Reverses {@link #encrypt}.
     *
     * @throws DamagedArchiveException if the bytes were not encrypted with this secret and number
     */
    byte[] decrypt(long number, byte[] encrypted) {
        if (encrypted.length < TAG_BITS / Byte.SIZE) {
            throw new DamagedArchiveException("the blob " + number + " is truncated");
        }
        return apply(Cipher.DECRYPT_MODE, number, encrypted);
    }

    private byte[] apply(int mode, long number, byte[] input) {
        try {
            Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
            byte[] nonce = ByteBuffer.allocate(NONCE_BYTES).putLong(number).array();
            cipher.init(mode, new SecretKeySpec(secretBytes(), "AES"), new GCMParameterSpec(TAG_BITS, nonce));
            return cipher.doFinal(input);
        } catch (AEADBadTagException changed) {
            throw new DamagedArchiveException("the blob " + number + " has been changed");
        } catch (GeneralSecurityException impossible) {
            throw new AssertionError("Every Java platform has AES-GCM", impossible);
        }
    }

    private byte[] secretBytes() {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(secret.getMostSignificantBits())
                .putLong(secret.getLeastSignificantBits())
                .array();
    }
}
