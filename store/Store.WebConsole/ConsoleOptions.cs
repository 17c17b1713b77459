using Store.Protocol.LocalConsole;

namespace Store.WebConsole;

/// <summary>What differs between the programs that run a <see cref="ConsoleListener"/>.</summary>
/// <param name="Command">The command that prints a new link, for error messages.</param>
public sealed record ConsoleOptions(string Command, ProxyInfo Info, IConsoleBackend Backend)
{
    /// <summary>The port, or 0 for a free one.</summary>
    public int Port { get; init; }

    /// <summary>If this is <c>null</c>, the page shows a command instead of restoring objects.</summary>
    public IObjectUndoRoutes? ObjectUndo { get; init; }
}
