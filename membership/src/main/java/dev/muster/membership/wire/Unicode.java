package dev.muster.membership.wire;

/**
 * Validates and truncates text that is stored or sent as UTF-8. A Java string can contain an unpaired surrogate, for
 * example after {@code substring} has cut through an emoji. UTF-8 cannot represent it, and the JDK silently encodes it
 * as {@code ?}, so two different strings would be stored as the same one.
 */
@Pure
public final class Unicode {
    private static final char REPLACEMENT_CHARACTER = '\uFFFD';

    private Unicode() {}

    /** Returns whether the text survives a round trip through UTF-8. */
    public static boolean isWellFormed(String text) {
        return indexOfUnpairedSurrogate(text, 0) < 0;
    }

    /**
     * Returns the text if it survives a round trip through UTF-8. Use this for identifiers and data.
     *
     * @param description names the text in the error message, as in "an entity id"
     * @throws IllegalArgumentException if the text contains an unpaired surrogate
     */
    public static String requireWellFormed(String description, String text) {
        int index = indexOfUnpairedSurrogate(text, 0);
        if (index >= 0) {
            throw new InvalidInputException(
                    description + " must be Unicode, has half a surrogate pair at index " + index);
        }
        return text;
    }

    /**
     * Returns at most {@code maxLength} chars of the text, cut between code points, with unpaired surrogates replaced
     * by U+FFFD. Use this for descriptive text such as error messages, which should be repaired rather than rejected.
     */
    public static String truncate(String text, int maxLength) {
        int end = Math.min(text.length(), maxLength);
        if (end > 0 && end < text.length() && Character.isSurrogatePair(text.charAt(end - 1), text.charAt(end))) {
            end--;
        }
        String prefix = text.substring(0, end);
        int index = indexOfUnpairedSurrogate(prefix, 0);
        if (index < 0) {
            return prefix;
        }
        char[] repaired = prefix.toCharArray();
        for (; index >= 0; index = indexOfUnpairedSurrogate(prefix, index + 1)) {
            repaired[index] = REPLACEMENT_CHARACTER;
        }
        return new String(repaired);
    }

    /** Returns the text if it has at most {@code maxLength} chars, and otherwise a prefix followed by three dots. */
    public static String abbreviate(String text, int maxLength) {
        return truncate(text, maxLength) + (text.length() > maxLength ? "..." : "");
    }

    private static int indexOfUnpairedSurrogate(String text, int from) {
        int index = from;
        while (index < text.length()) {
            if (!Character.isSurrogate(text.charAt(index))) {
                index++;
            } else if (index + 1 < text.length()
                    && Character.isSurrogatePair(text.charAt(index), text.charAt(index + 1))) {
                index += 2;
            } else {
                return index;
            }
        }
        return -1;
    }
}
