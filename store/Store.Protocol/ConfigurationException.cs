namespace Store.Protocol;

/// <summary>
/// A setting is invalid, or names a file or an address that cannot be used. The process prints the message as one line
/// and exits with <see cref="ExitCode.InvalidConfiguration"/>.
/// </summary>
public sealed class ConfigurationException(string message) : Exception(message);
