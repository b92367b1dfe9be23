package dev.muster.membership.legacy;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Data of an entity that is stored as the removal of a reminder with a special name, which a release without extensions
 * ignores. None of them is written anymore.
 */
public sealed interface ReminderMark {
    /** Returns the mark that a name stands for, or null if it is the name of an ordinary reminder. */
    static @Nullable ReminderMark parse(String name) {
        int space = name.indexOf(' ');
        if (space < 0 || !name.startsWith("muster-")) {
            return null;
        }
        String text = name.substring(space + 1);
        try {
            return switch (name.substring(0, space)) {
                case "muster-erasing" -> new Erasing(decimals(text, 1)[0]);
                case "muster-restarted" -> new PipeRestart(decimals(text, 2)[0], decimals(text, 2)[1]);
                case "muster-waiting" -> Waiting.parse(text);
                case "muster-asks" -> new SentAsks(text);
                case "muster-pipes" -> new PipeEpoch(decimals(text, 1)[0]);
                case "muster-erased" -> new Erased(decimals(text, 1)[0]);
                case "muster-events" -> new EventCount(decimals(text, 2)[0], decimals(text, 2)[1]);
                case "muster-context" -> new Context(text);
                case "muster-process-context" -> new ProcessContext(text);
                case "muster-callers" -> Callers.parse(text);
                case "muster-replies" -> Archive.parse(text);
                default -> null;
            };
        } catch (IllegalArgumentException ordinaryName) {
            return null;
        }
    }

    private static long[] decimals(String text, int count) {
        String[] words = text.split(" ", -1);
        long[] numbers = new long[count];
        for (int index = 0; index < count; index++) {
            if (words.length != count || !words[index].matches("[0-9]{1,18}")) {
                throw new IllegalArgumentException("text must be " + count + " numbers, was " + text);
            }
            numbers[index] = Long.parseLong(words[index]);
        }
        return numbers;
    }

    private static Matcher match(Pattern form, String text) {
        Matcher parts = form.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException("text must match " + form);
        }
        return parts;
    }

    /** The outbox message with this number is about to erase its receiver. */
    record Erasing(long number) implements ReminderMark {}

    /** An instance has restarted the pipes of a call site. This has no meaning anymore, so readers skip it. */
    record PipeRestart(long site, long mark) implements ReminderMark {}

    /** A request that waits for its entity. */
    record Waiting(long number, long id, long expiresAtMillis, boolean isOvertaken) implements ReminderMark {
        private static final Pattern FORM = Pattern.compile("(0|[1-9a-f][0-9a-f]{0,15}) ".repeat(3) + "(true|false)");

        private static Waiting parse(String text) {
            Matcher parts = match(FORM, text);
            return new Waiting(
                    Long.parseUnsignedLong(parts.group(1), 16),
                    Long.parseUnsignedLong(parts.group(2), 16),
                    Long.parseUnsignedLong(parts.group(3), 16),
                    Boolean.parseBoolean(parts.group(4)));
        }
    }

    /** A part of the asks that the handler of the next {@link Waiting} request has sent. Readers skip it. */
    record SentAsks(String part) implements ReminderMark {}

    /** The epoch that a pipe's result must have. */
    record PipeEpoch(long number) implements ReminderMark {}

    /** In a snapshot, the sequence number of the last erasure. */
    record Erased(long sequenceNr) implements ReminderMark {}

    /** In a snapshot, the number of events up to a sequence number. */
    record EventCount(long sequenceNr, long events) implements ReminderMark {}

    /** The request context of the next entry. It counts only after the removal of a reminder with the empty name. */
    record Context(String text) implements ReminderMark {}

    /** The request context of a workflow. It counts only after the removal of a reminder with the empty name. */
    record ProcessContext(String text) implements ReminderMark {}

    /** The hashes of the contexts of a record's next replies. These marks are the last entries of the record. */
    record Callers(List<Long> contexts) implements ReminderMark {
        public static final int REPLIES_PER_MARK = 90;

        private static Callers parse(String text) {
            ByteBuffer hashes = ByteBuffer.wrap(Base64.getDecoder().decode(text));
            List<Long> contexts = new ArrayList<>();
            while (hashes.remaining() >= Long.BYTES) {
                contexts.add(hashes.getLong());
            }
            return new Callers(hashes.hasRemaining() ? List.of() : contexts);
        }
    }

    /**
     * How far an entity's replies have been archived.
     *
     * @param secret null if there is no archive; the next two components are 0 then
     */
    record Archive(
            long lostBeforeMillis,
            @Nullable UUID secret,
            long blockNumber,
            long latestFirstTriedMillis,
            long lastRepliedAtMillis,
            String lastKey)
            implements ReminderMark {
        private static final String NUMBER = "(-?[0-9]{1,19}) ";
        private static final Pattern FORM = Pattern.compile(
                NUMBER + "(?:- |([0-9a-f-]{36}) " + NUMBER + NUMBER + ")" + NUMBER + "(.*)", Pattern.DOTALL);

        private static Archive parse(String text) {
            Matcher parts = match(FORM, text);
            boolean exists = parts.group(2) != null;
            return new Archive(
                    Long.parseLong(parts.group(1)),
                    exists ? UUID.fromString(parts.group(2)) : null,
                    exists ? Long.parseLong(parts.group(3)) : 0,
                    exists ? Long.parseLong(parts.group(4)) : 0,
                    Long.parseLong(parts.group(5)),
                    parts.group(6));
        }

        @Override
        public String toString() {
            return "Archive[" + blockNumber + "]";
        }
    }
}
