package dev.muster.runtime.tls;

import dev.muster.runtime.StartFailure;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.UnrecoverableKeyException;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a key store or trust store file. Snapshots are compared by content, because the modification time is
 * unreliable: a copy may preserve it, and Kubernetes swaps a symbolic link in the file's path.
 *
 * @param setting the configuration key that names the file
 * @param content null if the file could not be read
 */
record TlsStoreFile(
        TlsRole role, String setting, Path path, @Nullable ByteString content) {
    /** About twenty times the size of a bundle of all public authorities. */
    private static final int MAX_FILE_BYTES = 4 << 20;

    static TlsStoreFile read(TlsRole role, String name, Path path) {
        String setting = role.setting(name);
        try (InputStream file = Files.newInputStream(path)) {
            return new TlsStoreFile(
                    role, setting, path, ByteString.fromArrayUnsafe(file.readNBytes(MAX_FILE_BYTES + 1)));
        } catch (IOException e) {
            return new TlsStoreFile(role, setting, path, null);
        }
    }

    /**
     * Returns the content.
     *
     * @throws StartFailure if the file could not be read or is too large
     */
    byte[] bytes() {
        if (content == null) {
            throw new StartFailure(
                    "cannot read the TLS store " + path + "; it does not exist or is not readable: correct " + setting);
        }
        if (content.size() > MAX_FILE_BYTES) {
            throw new StartFailure("the TLS store " + path + " is larger than 4 MiB; correct " + setting);
        }
        return content.toArray();
    }

    boolean isPem() {
        return PemBlock.isPem(bytes());
    }

    /**
     * Opens a PKCS#12 or JKS file.
     *
     * @throws StartFailure if it is neither, or has no entries
     */
    KeyStore loadKeyStore(String password) {
        byte[] bytes = bytes();
        KeyStore store;
        int entries;
        try {
            store = KeyStore.getInstance(KeyStore.getDefaultType()); // the default type reads both formats
            store.load(new ByteArrayInputStream(bytes), password.toCharArray());
            entries = store.size();
        } catch (IOException | GeneralSecurityException | RuntimeException e) {
            String reason = e.getCause() instanceof UnrecoverableKeyException
                    ? "the password is wrong, or the file is damaged; correct " + role.setting("password")
                    : "it is not a PEM, PKCS#12 or JKS file, or a part is missing; correct " + setting;
            throw new StartFailure("cannot open the TLS store " + path + ": " + reason, e);
        }
        if (entries == 0) {
            throw new StartFailure("the TLS store " + path + " has no entries that Java can use. Java ignores the"
                    + " certificates that openssl pkcs12 -export -nokeys writes; set " + setting
                    + " to a PEM file instead, or import them with keytool -importcert");
        }
        return store;
    }

    @Override
    public String toString() {
        return path.toString(); // never print the content, which may contain a private key
    }
}
