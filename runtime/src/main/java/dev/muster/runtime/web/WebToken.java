package dev.muster.runtime.web;

import dev.muster.runtime.memory.HttpMemory;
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

/**
 * The bearer token that protects routes which change something or expose user data. Its file is read for every request,
 * so that the token can be rotated at any time.
 */
public final class WebToken {
    /** The value for a node without a token file. It rejects every request. */
    public static final WebToken NONE = new WebToken(null);

    private static final String SETTING = "muster.web-token-file";
    private static final String SCHEME = "Bearer ";
    private static final Pattern VALID_TOKEN = Pattern.compile("[!-~]{16,1024}");
    private static final int MAX_FILE_BYTES = 4096;

    private final @Nullable Path file;

    private WebToken(@Nullable Path file) {
        this.file = file;
    }

    /**
     * Returns the token that is stored in a file, or {@link #NONE} if the file name is empty.
     *
     * @throws IllegalArgumentException if the file does not contain a valid token
     */
    public static WebToken fromFile(String file) {
        if (file.isEmpty()) {
            return NONE;
        }
        readToken(Path.of(file));
        return new WebToken(Path.of(file));
    }

    /** Returns an empty routing table whose {@linkplain Routes#withToken protected routes} require this token. */
    public Routes newRoutes() {
        return new Routes(this, HttpMemory.standalone());
    }

    /** Checks an Authorization header. Returns the error response to send, or empty if the header has the token. */
    Optional<WebResponse> findRejection(Optional<String> authorization) {
        if (file == null) {
            return Optional.of(WebResponse.problem(
                    403, "this route requires a token, but the node has none; start it with " + SETTING));
        }
        String presented = authorization
                .filter(header -> header.regionMatches(true, 0, SCHEME, 0, SCHEME.length()))
                .map(header -> header.substring(SCHEME.length()).strip())
                .orElse("");
        if (presented.isEmpty()) {
            return unauthorized(
                    "this route requires the token in " + SETTING + ", sent as Authorization: Bearer TOKEN");
        }
        try {
            return MessageDigest.isEqual(presented.getBytes(StandardCharsets.UTF_8), readToken(file))
                    ? Optional.empty()
                    : unauthorized("the token does not match the token of this node");
        } catch (IllegalArgumentException e) {
            return Optional.of(WebResponse.problem(
                    503, "the file that " + SETTING + " names on this node no longer contains a valid token"));
        }
    }

    private static Optional<WebResponse> unauthorized(String detail) {
        return Optional.of(WebResponse.problem(401, detail).with("WWW-Authenticate", "Bearer"));
    }

    private static byte[] readToken(Path file) {
        String text;
        try (InputStream in = Files.newInputStream(file)) {
            text = new String(in.readNBytes(MAX_FILE_BYTES), StandardCharsets.UTF_8)
                    .replace("\uFEFF", "")
                    .strip();
        } catch (NoSuchFileException e) {
            throw new IllegalArgumentException(
                    SETTING + " names a file that does not exist: " + file.toAbsolutePath(), e);
        } catch (IOException e) {
            throw new IllegalArgumentException(SETTING + " cannot be read: " + e, e);
        }
        if (!VALID_TOKEN.matcher(text).matches()) {
            throw new IllegalArgumentException(
                    SETTING + " must be a UTF-8 file with one word of 16 to 1024 ASCII characters, such as the output "
                            + "of `openssl rand -hex 32`; " + file + " is not");
        }
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
