package dev.muster.runtime.join;

import dev.muster.membership.wire.MalformedFrameException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.InflaterInputStream;

/**
 * Compresses lines of text into a Base64 string for use as a setting. Pekko's join check sends all settings of a node
 * in a single frame, so they must be small.
 */
public final class CompressedLines {
    /**
     * Guards against a decompression bomb, since deflated data can expand a thousandfold. No real protocol table is
     * this large.
     */
    private static final int MAX_DECOMPRESSED_BYTES = 16 << 20;

    private CompressedLines() {}

    public static String compress(List<String> lines) {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream();
        try (DeflaterOutputStream out = new DeflaterOutputStream(compressed)) {
            out.write(String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
        return Base64.getEncoder().encodeToString(compressed.toByteArray());
    }

    /**
     * Reverses {@link #compress}.
     *
     * @throws MalformedFrameException if the input is not valid
     */
    static List<String> decompress(String compressed) {
        try (InflaterInputStream in = new InflaterInputStream(
                new ByteArrayInputStream(Base64.getDecoder().decode(compressed)))) {
            byte[] text = in.readNBytes(MAX_DECOMPRESSED_BYTES);
            return Arrays.asList(new String(text, StandardCharsets.UTF_8).split("\n", -1));
        } catch (IOException | IllegalArgumentException malformed) {
            throw new MalformedFrameException("cannot decompress the protocol table: " + malformed.getMessage());
        }
    }
}
