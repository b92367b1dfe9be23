package dev.muster.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.muster.entityapi.json.FailureProblem;
import dev.muster.entityapi.json.ProblemType;
import dev.muster.entityapi.spi.RejectionCodes;
import dev.muster.entityapi.spi.WorkflowRuntime;
import dev.muster.sharding.AskTimeout;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.FailureReason;
import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import dev.muster.sharding.RequestOutcome;
import dev.muster.sharding.RequestRejected;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Set;

/** The failure of one attempt: what it means for a retry, and the exception that reports it. */
record Failure(Kind kind, RuntimeException exception) {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String PROBLEM_PREFIX = "urn:muster:problem:";

    /** The statuses with which a gateway refuses a watch for good. */
    private static final Set<Integer> GATEWAY_REFUSALS =
            Set.of(301, 302, 307, 308, 400, 401, 403, 404, 405, 407, 413, 414, 415, 431);

    enum Kind {
        /** Not applied, because the URL cannot serve calls now. */
        UNAVAILABLE,
        /** Not applied, because a queue is full. */
        OVERLOADED,
        /** Not applied, but a node of another release may expose the request. */
        NOT_EXPOSED,
        /** The outcome is unknown, because no node responded. */
        NO_RESPONSE,
        /** The outcome is unknown, as a node has reported. */
        UNCONFIRMED,
        /** The outcome is unknown, because the handler has run and its deferred reply never came. */
        PARKED,
        /** The awaited workflow has not started during this attempt. */
        NOT_STARTED,
        /** Final, and says nothing about earlier attempts. */
        FINAL,
        /** Final, and the entity's answer for all attempts with the key. */
        FINAL_FOR_KEY;

        boolean isAmbiguous() {
            return this == NO_RESPONSE || this == UNCONFIRMED || this == PARKED;
        }

        boolean isFinal() {
            return this == FINAL || this == FINAL_FOR_KEY;
        }

        boolean blamesUrl() {
            return this == UNAVAILABLE || this == NO_RESPONSE;
        }
    }

    /**
     * Classifies what can go wrong with one attempt.
     *
     * @param waited the time since the first attempt
     * @param isQuery whether the request is known to change nothing, whatever the response says
     */
    record Classifier(Target target, String url, Duration waited, boolean isQuery) {
        Classifier(Target target, String url, Duration waited) {
            this(target, url, waited, target.readsWorkflow());
        }

        private Classifier forQuery() {
            return new Classifier(target, url, waited, true);
        }

        Failure ofException(Throwable cause, boolean mayHaveArrived) {
            if (cause instanceof Exchange.TooLargeException) {
                return new Failure(
                        Kind.FINAL,
                        EntityException.of(
                                FailureReason.UNSERIALIZABLE,
                                target.outcomeOfUnreadReply(),
                                target + " has run, but " + cause.getMessage()));
            }
            Failure failure = mayHaveArrived
                    ? unknown(Kind.NO_RESPONSE, "gave no response (" + cause + ")")
                    : new Failure(Kind.UNAVAILABLE, new NotOwner(notApplied("could not be reached (" + cause + ")")));
            failure.exception.initCause(cause);
            return failure;
        }

        /**
         * Classifies a response to an ask that is not a reply. Only a node can report that nothing happened: a gateway
         * may serve a page with any status after it has forwarded the request.
         */
        Failure ofResponse(Exchange.Response response) {
            JsonNode problem = problemOf(response);
            return isFromNode(problem) ? ofProblem(problem) : unknown(Kind.NO_RESPONSE, describeForeign(response));
        }

        /** Classifies a response to a watch that is not a stream. A watch has no effect, whoever refuses it. */
        Failure ofWatchResponse(Exchange.Response response) {
            JsonNode problem = problemOf(response);
            if (isFromNode(problem)) {
                Failure failure = forQuery().ofProblem(problem);
                // An access hook may throw because something that it needs is briefly away.
                return problem.path("type").asText().equals(ProblemType.INTERNAL_ERROR.uri())
                        ? new Failure(Kind.UNCONFIRMED, failure.exception)
                        : failure;
            }
            int status = response.status();
            String clause = describeForeign(response);
            if (status == 429) {
                return new Failure(Kind.OVERLOADED, new Overloaded(notApplied(clause)));
            } else if (GATEWAY_REFUSALS.contains(status)) {
                return new Failure(
                        status == 404 ? Kind.NOT_EXPOSED : Kind.FINAL,
                        new CallRefused(notApplied(clause), status, "", ""));
            }
            return forQuery().unknown(Kind.NO_RESPONSE, clause);
        }

        /** Classifies the {@code failed} event of a watch. */
        Failure ofFailedEvent(byte[] data) {
            JsonNode problem = parseJson(data);
            return isFromNode(problem)
                    ? forQuery().ofProblem(problem)
                    : forQuery().unknown(Kind.NO_RESPONSE, "sent a malformed failure");
        }

        private Failure ofProblem(JsonNode problem) {
            String uri = problem.path("type").asText();
            String detail = problem.path("detail").asText();
            int status = problem.path("status").asInt();
            String clause = "returned " + status + " " + uri.substring(PROBLEM_PREFIX.length()) + ": " + detail;
            String message = target + " failed: " + url + " " + clause;
            ProblemType type = Arrays.stream(ProblemType.values())
                    .filter(candidate -> candidate.uri().equals(uri))
                    .findAny()
                    .orElse(null);
            String code = problem.path("code").textValue();
            if (type == ProblemType.TIMEOUT && WorkflowRuntime.UNKNOWN_CODE.equals(code)) {
                return new Failure(Kind.NOT_STARTED, RequestRejected.withCode(code, detail));
            } else if (type == ProblemType.KEY_REUSED) {
                return new Failure(
                        Kind.FINAL_FOR_KEY,
                        EntityException.of(FailureReason.KEY_REUSED, RequestOutcome.UNKNOWN, detail));
            } else if (type == ProblemType.REJECTED
                    && problem.path("outcome").asText().equals(FailureProblem.APPLIED)
                    && RejectionCodes.isValid(code)) {
                return new Failure(Kind.FINAL_FOR_KEY, RequestRejected.withCode(code, detail, RequestOutcome.APPLIED));
            }
            // A later release may add types, so the document's outcome decides, not the type.
            boolean isNotApplied = problem.path("outcome").asText().equals("not-applied");
            if (!isNotApplied || (type != null && type.isOutcomeUnknown())) {
                // A query fails with the same exceptions as any other request, but has had no effect.
                Classifier classifier = isNotApplied ? forQuery() : this;
                if (type == ProblemType.KEY_EXPIRED) {
                    return new Failure(Kind.FINAL_FOR_KEY, classifier.failed(FailureReason.KEY_EXPIRED, message));
                } else if (type == ProblemType.ENTITY_FAILED) {
                    return new Failure(Kind.FINAL, classifier.failed(FailureReason.ENTITY_FAILED, message));
                } else if (type == ProblemType.UNSERIALIZABLE) {
                    return new Failure(Kind.FINAL, classifier.failed(FailureReason.UNSERIALIZABLE, message));
                } else if (type == ProblemType.WRITE_FAILED) {
                    return new Failure(Kind.UNCONFIRMED, classifier.failed(FailureReason.WRITE_FAILED, message));
                } else if (type != null && type.canFollowDeferredReply()) {
                    FailureReason reason =
                            type == ProblemType.OVERLOADED ? FailureReason.OVERLOADED : FailureReason.UNAVAILABLE;
                    return new Failure(Kind.PARKED, failed(reason, message));
                }
                return classifier.unknown(Kind.UNCONFIRMED, clause);
            } else if (type == ProblemType.REJECTED) {
                return new Failure(
                        Kind.FINAL_FOR_KEY,
                        RejectionCodes.isValid(code)
                                ? RequestRejected.withCode(code, detail)
                                : new RequestRejected(detail));
            } else if (status == 429) {
                return new Failure(Kind.OVERLOADED, new Overloaded(notApplied(clause)));
            } else if (status == 503 || status == 408) {
                return new Failure(Kind.UNAVAILABLE, new NotOwner(notApplied(clause)));
            }
            return new Failure(
                    type == ProblemType.NOT_EXPOSED ? Kind.NOT_EXPOSED : Kind.FINAL,
                    new CallRefused(
                            notApplied(clause),
                            status,
                            uri,
                            problem.path("field").asText()));
        }

        private Failure unknown(Kind kind, String clause) {
            return new Failure(
                    kind,
                    new AskTimeout(
                            new AskTimeout.Circumstances(
                                    target.entityName(),
                                    target.requestName(),
                                    waited,
                                    "unknown",
                                    null,
                                    url + " " + clause),
                            outcome()));
        }

        private EntityException failed(FailureReason reason, String message) {
            return EntityException.of(reason, outcome(), message);
        }

        private RequestOutcome outcome() {
            return isQuery ? RequestOutcome.NOT_APPLIED : RequestOutcome.UNKNOWN;
        }

        private String notApplied(String clause) {
            return target + " had no effect: " + url + " " + clause;
        }

        private static boolean isFromNode(JsonNode problem) {
            return problem.path("type").asText().startsWith(PROBLEM_PREFIX);
        }

        /** Ignores a document with another status, which a gateway has fetched from a node as its error page. */
        private static JsonNode problemOf(Exchange.Response response) {
            JsonNode problem = parseJson(response.body());
            return response.mediaType().equals("application/problem+json")
                            && problem.path("status").asInt() == response.status()
                    ? problem
                    : MissingNode.getInstance();
        }

        private static String describeForeign(Exchange.Response response) {
            return "returned status " + response.status() + ", which did not come from Muster's HTTP API";
        }
    }

    /** Returns a missing node if the JSON is malformed. */
    static JsonNode parseJson(byte[] json) {
        try {
            return JSON.readTree(json);
        } catch (IOException malformed) {
            return MissingNode.getInstance();
        }
    }
}
