namespace Store.Storage;

/// <summary>An error reported by RocksDB, with its original message.</summary>
sealed class RocksException(string message) : Exception(message);
