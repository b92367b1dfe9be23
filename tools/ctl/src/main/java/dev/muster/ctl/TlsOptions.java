package dev.muster.ctl;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The options for https, which apply to the web port and to the HTTP API. */
final class TlsOptions {
    @Option(
            names = "--ca-file",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "The PEM certificates to trust for https. Default: MUSTERCTL_CA_FILE "
                    + "(MUSTERCTL_API_CA_FILE for ask), then those of Java.")
    @Nullable
    Path caFile;

    @Option(
            names = "--client-cert",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "A client certificate, as a PEM, PKCS#12 or JKS file. Default: MUSTERCTL_CLIENT_CERT "
                    + "(MUSTERCTL_API_CLIENT_CERT for ask).")
    @Nullable
    Path certificate;

    @Option(
            names = "--client-key",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "Its unencrypted PEM key, if that is a separate file. Default: MUSTERCTL_CLIENT_KEY "
                    + "(MUSTERCTL_API_CLIENT_KEY for ask).")
    @Nullable
    Path key;

    @Option(
            names = "--client-password-file",
            paramLabel = "FILE",
            scope = ScopeType.INHERIT,
            description = "A file with the password of a PKCS#12 or JKS client certificate. Default: "
                    + "MUSTERCTL_CLIENT_PASSWORD_FILE (MUSTERCTL_API_CLIENT_PASSWORD_FILE for ask).")
    @Nullable
    Path passwordFile;
}
