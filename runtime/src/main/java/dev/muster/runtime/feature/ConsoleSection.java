package dev.muster.runtime.feature;

/**
 * One top-level section of the console's JSON document. Implementations are records whose component names are the JSON
 * field names. Every list in a section is bounded, regardless of the size of the cluster.
 */
public interface ConsoleSection {
    /** The number of characters to which user-supplied text is truncated. */
    int MAX_TEXT_LENGTH = 200;

    /** Returns a version of this section for clients without the token. */
    ConsoleSection withoutUserData();

    /** Truncates text to {@link #MAX_TEXT_LENGTH} characters and an ellipsis, without splitting a surrogate pair. */
    static String truncate(String text) {
        if (text.length() <= MAX_TEXT_LENGTH) {
            return text;
        }
        int end = Character.isHighSurrogate(text.charAt(MAX_TEXT_LENGTH - 1)) ? MAX_TEXT_LENGTH - 1 : MAX_TEXT_LENGTH;
        return text.substring(0, end) + "…";
    }
}
