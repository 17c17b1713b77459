namespace Store.Tls;

/// <summary>
/// Thrown when a <see cref="PemFile"/> is unreadable or invalid. The message starts with the source of the file.
/// </summary>
public sealed class PemException(string message) : Exception(message);
