package dev.muster.entityapi.spi;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The syntax of a rejection's code. A valid code needs no escaping in JSON, a header, a URL or a log line. */
public final class RejectionCodes {
    public static final int MAX_LENGTH = 64;

    private static final Pattern SYNTAX = Pattern.compile("[A-Za-z0-9._-]{1," + MAX_LENGTH + "}");

    private RejectionCodes() {}

    public static boolean isValid(@Nullable String code) {
        return code != null && SYNTAX.matcher(code).matches();
    }

    /** Returns the code, or throws {@link IllegalArgumentException} if it is not valid. */
    public static String requireValid(String code) {
        if (!isValid(code)) {
            throw new IllegalArgumentException("a rejection's code must be 1 to " + MAX_LENGTH
                    + " ASCII letters, digits, dots, hyphens or underscores, was [" + code + "]");
        }
        return code;
    }
}
