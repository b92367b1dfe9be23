package dev.muster.runtime.web;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The secret for pages that change something or show what users have stored. Its file is read for each request, so it can be replaced at any time. */
public final class Token {
    /** That of a node without a file: nobody has it. */
    public static final Token NONE = new Token(null);

    private static final String SETTING = "muster.web-token-file";
    private static final String SCHEME = "Bearer ";
    private static final Pattern USABLE = Pattern.compile("[!-~]{16,1024}");
    private static final int LARGEST_FILE_BYTES = 4096;

    private final @Nullable Path file;

    private Token(@Nullable Path file) {
        this.file = file;
    }

    /**
     * The token in a file; {@link #NONE} if the name is empty.
     *
     * @throws IllegalArgumentException if the file has no usable token
     */
    public static Token in(String file) {
        if (file.isEmpty()) {
            return NONE;
        }
        read(Path.of(file));
        return new Token(Path.of(file));
    }

    /** No routes yet; those that are added {@linkplain Routes#withToken with a token} need this one. */
    public Routes routes() {
        return new Routes(this);
    }

    /** The answer to a request that does not have the token. */
    Optional<WebResponse> refusal(Optional<String> authorization) {
        if (file == null) {
            return Optional.of(
                    WebResponse.problem(403, "this needs a token, and the node has none; start it with " + SETTING));
        }
        String given = authorization
                .filter(header -> header.regionMatches(true, 0, SCHEME, 0, SCHEME.length()))
                .map(header -> header.substring(SCHEME.length()).strip())
                .orElse("");
        if (given.isEmpty()) {
            return unauthorized("this needs the token of " + SETTING + ", as Authorization: Bearer TOKEN");
        }
        try {
            return MessageDigest.isEqual(given.getBytes(StandardCharsets.UTF_8), read(file))
                    ? Optional.empty()
                    : unauthorized("that is not the token of this node");
        } catch (IllegalArgumentException unusable) {
            return Optional.of(WebResponse.problem(503, "the file " + SETTING + " of this node has no token now"));
        }
    }

    private static Optional<WebResponse> unauthorized(String detail) {
        return Optional.of(WebResponse.problem(401, detail).with("WWW-Authenticate", "Bearer"));
    }

    private static byte[] read(Path file) {
        String text;
        try (InputStream in = Files.newInputStream(file)) {
            text = new String(in.readNBytes(LARGEST_FILE_BYTES), StandardCharsets.UTF_8)
                    .replace("\uFEFF", "")
                    .strip();
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException(SETTING + " names no file: " + file.toAbsolutePath(), e);
        } catch (IOException e) {
            throw new IllegalArgumentException(SETTING + " cannot be read: " + e, e);
        }
        if (!USABLE.matcher(text).matches()) {
            throw new IllegalArgumentException(SETTING + " must be a file in UTF-8 with one word of 16 to 1024 ASCII"
                    + " characters, as `openssl rand -hex 32` makes it; " + file + " is not");
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
