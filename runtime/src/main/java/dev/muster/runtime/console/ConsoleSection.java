package dev.muster.runtime.console;

/** A record that becomes one member of the console's JSON document. Each of its lists has a limit, whatever the size of the cluster. */
interface ConsoleSection {
    /** Of a text that users have chosen, so many characters are shown. */
    int MAX_TEXT_LENGTH = 200;

    /** The same for those who do not have the token. */
    ConsoleSection withoutUserData();

    /** The beginning of a text, if it is too long. */
    static String truncate(String text) {
        if (text.length() <= MAX_TEXT_LENGTH) {
            return text;
        }
        int end = Character.isHighSurrogate(text.charAt(MAX_TEXT_LENGTH - 1)) ? MAX_TEXT_LENGTH - 1 : MAX_TEXT_LENGTH;
        return text.substring(0, end) + "…";
    }
}
