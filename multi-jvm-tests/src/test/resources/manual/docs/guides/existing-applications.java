interface Money {
    static Money of(long cents, Currency currency) {
        throw new UnsupportedOperationException();
    }

    long cents();

    Currency currency();
}

class Address {}

interface Tokens {
    Optional<String> verify(String header);
}

class Context {
    Node node;
    Tokens tokens;
}
