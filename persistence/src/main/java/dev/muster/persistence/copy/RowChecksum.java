package dev.muster.persistence.copy;

import java.math.BigInteger;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** The number of rows and the sum of their SHA-256 hashes, which does not depend on their order. */
final class RowChecksum {
    private final MessageDigest sha256;
    private long count;
    private BigInteger sum = BigInteger.ZERO;

    RowChecksum() {
        try {
            sha256 = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException missing) {
            throw new AssertionError("every JVM has SHA-256", missing);
        }
    }

    void add(byte[] row) {
        count++;
        sum = sum.add(new BigInteger(1, sha256.digest(row)));
    }

    long count() {
        return count;
    }

    boolean matches(RowChecksum other) {
        return count == other.count && sum.equals(other.sum);
    }
}
