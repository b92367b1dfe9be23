package dev.muster.testkit.history;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Checks each object against its sequential {@link SequentialModel}. Objects are checked independently, because
 * linearizability is a local property.
 */
final class LinearizabilityChecker {
    private static final int MAX_REPORTED_CALLS = 8;

    private final int maxStates;
    private final Findings findings;
    private int objectCount;

    private LinearizabilityChecker(String checkName, int maxStates) {
        this.findings = new Findings(checkName);
        this.maxStates = maxStates;
    }

    static Verdict checkRegisters(Transcript transcript, int maxStates) {
        LinearizabilityChecker checker = new LinearizabilityChecker("register", maxStates);
        checker.searchRegisters(transcript);
        return checker.toVerdict();
    }

    static Verdict checkAllObjects(Transcript transcript, int maxStates) {
        LinearizabilityChecker checker = new LinearizabilityChecker("linearizable", maxStates);
        checker.searchRegisters(transcript);
        transcript
                .callsByCounter()
                .forEach((key, calls) ->
                        checker.checkObject(new SequentialModel.CounterModel(), "counter " + key, calls));
        transcript
                .callsBySet()
                .forEach((key, calls) -> checker.checkObject(new SequentialModel.SetModel(), "set " + key, calls));
        return checker.toVerdict();
    }

    private void searchRegisters(Transcript transcript) {
        transcript
                .callsByRegister()
                .forEach((key, calls) -> checkObject(new SequentialModel.RegisterModel(), "register " + key, calls));
    }

    private Verdict toVerdict() {
        findings.addExamined(objectCount, "objects");
        return findings.toVerdict();
    }

    private <S> void checkObject(SequentialModel<S> model, String object, List<RecordedCall> calls) {
        objectCount++;
        findings.markInconclusiveIfNeverRead(object, calls);
        LinearizationSearch.SearchResult outcome = LinearizationSearch.search(model, calls, maxStates);
        if (outcome instanceof LinearizationSearch.SearchResult.Impossible impossible) {
            findings.addViolation(object + " is not linearizable: " + impossible.stuck()
                    + " cannot be ordered before its end; " + describePrefix(impossible.prefix()));
        } else if (outcome instanceof LinearizationSearch.SearchResult.LimitExceeded) {
            findings.markInconclusive(
                    "the search bound of " + maxStates + " states was reached for " + object + " with " + calls.size()
                            + " operations: use fewer clients or keys with fewer operations, or a higher bound");
        } else if (!(outcome instanceof LinearizationSearch.SearchResult.Found)) {
            throw new AssertionError("unhandled " + outcome);
        }
    }

    private static String describePrefix(List<RecordedCall> prefix) {
        if (prefix.isEmpty()) {
            return "no operation can be ordered before it";
        }
        List<RecordedCall> tail = prefix.subList(Math.max(0, prefix.size() - MAX_REPORTED_CALLS), prefix.size());
        return "the longest order up to it has " + prefix.size() + " operations"
                + (tail.size() < prefix.size() ? " and ends with " : ": ")
                + tail.stream().map(RecordedCall::toString).collect(Collectors.joining(", "));
    }
}
