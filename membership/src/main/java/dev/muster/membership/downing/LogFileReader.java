package dev.muster.membership.downing;

import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.zip.GZIPInputStream;

/**
 * Opens a log file as text. The file may be gzipped, and may be encoded in UTF-8 or, as is common on Windows, in
 * UTF-16.
 */
final class LogFileReader {
    private static final int MAX_HEADER_BYTES = 6;
    private static final Map<String, byte[]> UNSUPPORTED_MAGIC_NUMBERS = new LinkedHashMap<>();

    static {
        UNSUPPORTED_MAGIC_NUMBERS.put("zip", new byte[] {'P', 'K', 3, 4});
        UNSUPPORTED_MAGIC_NUMBERS.put("bzip2", new byte[] {'B', 'Z', 'h'});
        UNSUPPORTED_MAGIC_NUMBERS.put("zstd", new byte[] {0x28, (byte) 0xb5, 0x2f, (byte) 0xfd});
        UNSUPPORTED_MAGIC_NUMBERS.put("xz", new byte[] {(byte) 0xfd, '7', 'z', 'X', 'Z', 0});
    }

    private LogFileReader() {}

    /**
     * Opens {@code file}, which may be a pipe.
     *
     * @throws IOException if the file cannot be read; the message is a clause that the caller can print after the file
     *     name
     */
    static BufferedReader open(Path file) throws IOException {
        if (Files.isDirectory(file)) {
            throw new IOException("it is a directory; specify a log file");
        }
        InputStream in = new BufferedInputStream(Files.newInputStream(file));
        try {
            byte[] header = peekHeader(in);
            if (startsWith(header, 0x1f, 0x8b)) {
                in = new BufferedInputStream(new GZIPInputStream(in));
                header = peekHeader(in);
            }
            rejectUnsupportedCompression(header);
            return new BufferedReader(new InputStreamReader(in, detectCharset(header)));
        } catch (IOException failure) {
            in.close();
            throw failure;
        }
    }

    private static byte[] peekHeader(InputStream in) throws IOException {
        in.mark(MAX_HEADER_BYTES);
        byte[] header = in.readNBytes(MAX_HEADER_BYTES);
        in.reset();
        return header;
    }

    private static void rejectUnsupportedCompression(byte[] header) throws IOException {
        for (Map.Entry<String, byte[]> format : UNSUPPORTED_MAGIC_NUMBERS.entrySet()) {
            byte[] magicNumber = format.getValue();
            if (header.length >= magicNumber.length
                    && Arrays.equals(magicNumber, Arrays.copyOf(header, magicNumber.length))) {
                throw new IOException("it is compressed with " + format.getKey() + "; decompress it first");
            }
        }
    }

    /** UTF-16 text starts either with a byte order mark or with an ASCII character, one of whose two bytes is zero. */
    private static Charset detectCharset(byte[] header) {
        if (startsWith(header, 0xfe, 0xff) || startsWith(header, 0xff, 0xfe)) {
            return StandardCharsets.UTF_16;
        } else if (header.length >= 2 && (header[0] == 0) != (header[1] == 0)) {
            return header[0] == 0 ? StandardCharsets.UTF_16BE : StandardCharsets.UTF_16LE;
        }
        return StandardCharsets.UTF_8;
    }

    private static boolean startsWith(byte[] header, int first, int second) {
        return header.length >= 2 && header[0] == (byte) first && header[1] == (byte) second;
    }
}
