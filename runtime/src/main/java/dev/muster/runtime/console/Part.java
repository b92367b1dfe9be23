package dev.muster.runtime.console;

/** A record that becomes one member of the console's JSON document. Each of its lists has a limit, whatever the size of the cluster. */
interface Part {
    /** Of a text that users have chosen, so many characters are shown. */
    int LONGEST_TEXT = 200;

    /** The same for those who do not have the token. */
    Part withoutUserData();

    /** The beginning of a text, if it is too long. */
    static String clipped(String text) {
        if (text.length() <= LONGEST_TEXT) {
            return text;
        }
        int end = Character.isHighSurrogate(text.charAt(LONGEST_TEXT - 1)) ? LONGEST_TEXT - 1 : LONGEST_TEXT;
        return text.substring(0, end) + "…";
    }
}
