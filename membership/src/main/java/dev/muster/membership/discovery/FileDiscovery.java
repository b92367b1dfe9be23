package dev.muster.membership.discovery;

import dev.muster.membership.ContactPoint;
import dev.muster.membership.address.AddressLine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Discovers contact points by reading a file of at most 64 KiB on every lookup. Each line holds a {@code host:port} or
 * another form that {@link AddressLine} accepts. {@code #} starts a comment anywhere, and {@code ;} and {@code //}
 * start one at the beginning of a line.
 */
public final class FileDiscovery implements ContactPointDiscovery {
    private static final int MAX_BYTES = 64 * 1_024;
    private static final int MAX_WARNINGS = 5;
    private static final Pattern COMMENT = Pattern.compile("^[\\s\\uFEFF]*(;|//).*|#.*");

    private final Path file;

    public FileDiscovery(Path file) {
        this.file = file;
    }

    @Override
    public LookupResult lookup() throws IOException {
        try (InputStream stream = Files.newInputStream(file)) {
            byte[] bytes = stream.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IOException("the file is larger than 64 KiB");
            }
            return parse(new String(bytes, detectCharset(bytes)));
        } catch (IOException e) {
            throw new IOException("failed to read contact points from [" + file + "]: " + e.getMessage(), e);
        }
    }

    /**
     * Returns UTF-16 if the file starts with a byte order mark, as files that Windows saves as "Unicode" do, and UTF-8
     * otherwise.
     */
    private static Charset detectCharset(byte[] bytes) {
        boolean hasByteOrderMark = bytes.length >= 2
                && ((bytes[0] == (byte) 0xFF && bytes[1] == (byte) 0xFE)
                        || (bytes[0] == (byte) 0xFE && bytes[1] == (byte) 0xFF));
        return hasByteOrderMark ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    }

    private LookupResult parse(String text) {
        SortedSet<ContactPoint> contacts = new TreeSet<>();
        List<String> warnings = new ArrayList<>();
        int lineNumber = 0;
        for (String line : text.lines().toList()) {
            lineNumber++;
            AddressLine parsed = AddressLine.parse(COMMENT.matcher(line).replaceFirst(""));
            for (String error : parsed.errors()) {
                warnings.add("[" + file + "] line " + lineNumber + " " + error + "; ignoring this entry");
            }
            contacts.addAll(parsed.contacts().stream()
                    .limit(MAX_CONTACTS - contacts.size())
                    .toList());
            if (contacts.size() == MAX_CONTACTS) {
                warnings.add("[" + file + "] contains " + MAX_CONTACTS + " or more contact points; ignoring the rest");
                break;
            }
        }
        return new LookupResult(contacts, truncateWarnings(warnings));
    }

    /** Limits the number of warnings, so that the contents of an unrelated file are not copied into the log. */
    private static List<String> truncateWarnings(List<String> warnings) {
        if (warnings.size() <= MAX_WARNINGS) {
            return warnings;
        }
        List<String> truncated = new ArrayList<>(warnings.subList(0, MAX_WARNINGS));
        truncated.add("and " + (warnings.size() - MAX_WARNINGS) + " more lines like these");
        return truncated;
    }
}
