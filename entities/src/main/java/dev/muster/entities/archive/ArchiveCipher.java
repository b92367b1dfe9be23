package dev.muster.entities.archive;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.UUID;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** Encrypts the index or the segments of one archive with AES-GCM. */
record ArchiveCipher(UUID secret) {
    private static final int NONCE_BYTES = 12;
    private static final int TAG_BITS = 128;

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
