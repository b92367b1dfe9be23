package dev.muster.persistence.command;

import java.util.regex.Pattern;

/** Removes passwords from messages that quote a command line, where a mistyped option can put a URL anywhere. */
final class Passwords {
    private static final Pattern PARAMETER =
            Pattern.compile("(?i)(password=|(?:--password|\\B-p) )[^\\n]*?(?='; |$)", Pattern.MULTILINE);
    private static final Pattern USER_INFO = Pattern.compile("(:/+[^:/\\s]*:)\\S*@");

    private Passwords() {}

    /** Hides everything up to the end of the quotation or the line, because a password can contain any character. */
    static String hide(String message) {
        return USER_INFO.matcher(PARAMETER.matcher(message).replaceAll("$1***")).replaceAll("$1***@");
    }
}
