abstract class Context {
    Node node;
    TotalsTable table;
}

interface TotalsTable {
    String offset();

    void add(String entityId, long sequenceNr, long amount, String offset);
}
