namespace Operator.Cli.Platform;

/// <summary>An expected failure. The message is empty if kubectl has already printed the error.</summary>
sealed class PluginException(string message) : Exception(message);
