package dev.muster.faults.packet;

/** The checksum of IPv4, TCP and UDP: the ones' complement of the ones' complement sum of 16-bit words (RFC 1071). */
final class InternetChecksum {
    private static final int TCP_PROTOCOL = 6;

    private InternetChecksum() {}

    /** Returns the checksum of a byte range. The result is 0 if the range already contains a correct checksum. */
    static int compute(byte[] bytes, int offset, int length) {
        return foldAndComplement(sumWords(bytes, offset, length));
    }

    /** Returns the checksum of a TCP segment, including the IPv4 pseudo-header (RFC 9293, section 3.1). */
    static int computeTcp(byte[] packet, int headerBytes, int length) {
        int segmentBytes = length - headerBytes;
        return foldAndComplement(
                sumWords(packet, 12, 8) + TCP_PROTOCOL + segmentBytes + sumWords(packet, headerBytes, segmentBytes));
    }

    private static long sumWords(byte[] bytes, int offset, int length) {
        long sum = 0;
        for (int index = 0; index < length; index++) {
            int value = bytes[offset + index] & 0xFF;
            sum += index % 2 == 0 ? value << 8 : value;
        }
        return sum;
    }

    private static int foldAndComplement(long sum) {
        long folded = sum;
        while (folded > 0xFFFF) {
            folded = (folded & 0xFFFF) + (folded >>> 16);
        }
        return (int) ~folded & 0xFFFF;
    }
}
