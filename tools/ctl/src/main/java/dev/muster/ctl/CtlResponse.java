package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;

/**
 * An HTTP response, either from a node or from an intermediary such as Spring Security or a proxy. Absent headers are
 * empty strings.
 *
 * <p>Nodes of every release reject a request with a problem document that has a {@code detail} and neither {@code type}
 * nor {@code instance}, and they never redirect. Any other error response comes from an intermediary.
 *
 * @param mayBeFromNode false if the request was a change and the response lacks the headers of a node
 */
record CtlResponse(
        int status, JsonNode document, String contentType, String location, String server, boolean mayBeFromNode) {
    private static final int MAX_QUOTED_CHARS = 200;

    /** Returns whether an intermediary may be asking for credentials. */
    boolean mayRequireLogin() {
        return !isFromNode() && (isAccessDenied() || isRedirect());
    }

    /**
     * Returns the exit code for a failed request. Status 401 or 403 means that access was denied, whether the node or a
     * proxy sent it. A 5xx status, an unknown route or any other response of a proxy means that the node is
     * unavailable.
     */
    CtlExitCode exitCode() {
        if (isAccessDenied()) {
            return CtlExitCode.ACCESS_DENIED;
        } else if (!isFromNode() || isUnknownRoute() || status >= 500) {
            return CtlExitCode.UNAVAILABLE;
        }
        return status == 400 ? CtlExitCode.USAGE_ERROR : CtlExitCode.FAILURE;
    }

    /** Returns one line that explains why the request failed and what to do. */
    String explainFailure(String baseUrl, CtlRequest request, boolean sentToken) {
        if (isFromNode() && !isUnknownRoute()) {
            return detail() + (status == 401 && !sentToken ? "; pass the token with --token-file" : "");
        }
        return explainForeignResponse(baseUrl, sentToken) + (isFromNode() ? "" : request.unknownOutcomeNote());
    }

    private String explainForeignResponse(String baseUrl, boolean sentToken) {
        String summary =
                baseUrl + " returned HTTP " + status + ", but not from a Muster endpoint" + describeResponder() + "; ";
        String tokenAdvice = sentToken
                ? "Check that the token belongs to this node, and that requests that carry it are "
                        + "allowed without a login or a CSRF token"
                : "Pass the node's token with --token-file, and allow requests that carry it";
        if (isAccessDenied()) {
            return summary + "something in front of Muster, such as Spring Security or a proxy, rejected the request. "
                    + tokenAdvice;
        } else if (isRedirect()) {
            return summary + "something in front of Muster redirected the request, and redirects are not followed."
                    + " If that is the node's address, use it in --url. If it is a login page: " + tokenAdvice;
        } else if (status >= 500) {
            return summary + "something in front of Muster failed or could not reach the node";
        } else if (status == 404) {
            return summary + "the address or its path is wrong, or the node runs an earlier release";
        } else if (status >= 400) {
            return summary + "something in front of Muster rejected the request, or the address is wrong";
        }
        return summary
                + "something in front of Muster sent its own page, such as a login form, or the address is wrong";
    }

    private boolean isFromNode() {
        return mayBeFromNode
                && contentType.startsWith("application/problem+json")
                && !detail().isEmpty()
                && !document.has("type")
                && !document.has("instance");
    }

    private boolean isAccessDenied() {
        return status == 401 || status == 403;
    }

    private boolean isRedirect() {
        return status / 100 == 3;
    }

    private boolean isUnknownRoute() {
        return isUnknownRoute(document);
    }

    /** Returns whether a problem document is that of a node's web server for a path that it does not serve. */
    static boolean isUnknownRoute(JsonNode problem) {
        return problem.path("detail").asText().startsWith("nothing is served at");
    }

    private String detail() {
        return document.path("detail").asText();
    }

    /**
     * Returns details that help to identify the sender of the response. The query of a redirect is omitted, because it
     * may contain a session id.
     */
    private String describeResponder() {
        return formatDiagnostic("server", server)
                + formatDiagnostic("redirect to", isRedirect() ? location.replaceFirst("[?;#].*", "") : "")
                + formatDiagnostic("detail", isUnknownRoute() ? "" : detail());
    }

    private static String formatDiagnostic(String label, String text) {
        String truncated = text.length() > MAX_QUOTED_CHARS ? text.substring(0, MAX_QUOTED_CHARS) + "..." : text;
        return text.isEmpty() ? "" : " (" + label + ": " + truncated + ")";
    }
}
