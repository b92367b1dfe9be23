interface PriceRepository {
    long load(String sku) throws SQLException;
}

interface PaymentClient {
    String charge(String key, long cents) throws CardDeclined, java.io.IOException;
}

class CardDeclined extends Exception {}
