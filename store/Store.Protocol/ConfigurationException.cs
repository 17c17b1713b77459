namespace Store.Protocol;

/// <summary>
/// Thrown when a setting is invalid or refers to a file or address that cannot be used. The process prints the message
/// on one line and exits with <see cref="ExitCode.InvalidConfiguration"/>.
/// </summary>
public sealed class ConfigurationException(string message) : Exception(message);
