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
 * A file with one {@code host:port} a line, or what {@link AddressLine} reads as such; {@code #} begins a comment, and at the
 * beginning of a line {@code ;} and {@code //} do. It is read anew each time, at most 64 KiB.
 */
public final class FileDiscovery implements Discovery {
    private static final int MOST_BYTES = 64 * 1_024;
    private static final int MOST_COMPLAINTS = 5;
    private static final Pattern COMMENT = Pattern.compile("^[\\s\\uFEFF]*(;|//).*|#.*");

    private final Path file;

    public FileDiscovery(Path file) {
        this.file = file;
    }

    @Override
    public Answer ask() throws IOException {
        try (InputStream stream = Files.newInputStream(file)) {
            byte[] bytes = stream.readNBytes(MOST_BYTES + 1);
            if (bytes.length > MOST_BYTES) {
                throw new IOException("the file has more than 64 KiB");
            }
            return parse(new String(bytes, charsetOf(bytes)));
        } catch (IOException e) {
            throw new IOException("cannot read contact points from " + file + ": " + e.getMessage(), e);
        }
    }

    /** What Windows calls Unicode begins with a mark. */
    private static Charset charsetOf(byte[] bytes) {
        boolean isMarked = bytes.length >= 2
                && ((bytes[0] == (byte) 0xFF && bytes[1] == (byte) 0xFE)
                        || (bytes[0] == (byte) 0xFE && bytes[1] == (byte) 0xFF));
        return isMarked ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8;
    }

    private Answer parse(String text) {
        SortedSet<ContactPoint> contacts = new TreeSet<>();
        List<String> complaints = new ArrayList<>();
        int number = 0;
        for (String line : text.lines().toList()) {
            number++;
            AddressLine read = AddressLine.read(COMMENT.matcher(line).replaceFirst(""));
            for (String fault : read.faults()) {
                complaints.add(file + " line " + number + " " + fault + "; it is left out");
            }
            contacts.addAll(read.contacts().stream()
                    .limit(MOST_CONTACTS - contacts.size())
                    .toList());
            if (contacts.size() == MOST_CONTACTS) {
                complaints.add(file + " holds " + MOST_CONTACTS + " contact points or more; the rest is left out");
                break;
            }
        }
        return new Answer(contacts, fewOf(complaints));
    }

    /** A file that is something else altogether is not copied into the log. */
    private static List<String> fewOf(List<String> complaints) {
        if (complaints.size() <= MOST_COMPLAINTS) {
            return complaints;
        }
        List<String> few = new ArrayList<>(complaints.subList(0, MOST_COMPLAINTS));
        few.add("and " + (complaints.size() - MOST_COMPLAINTS) + " more lines like these");
        return few;
    }
}
