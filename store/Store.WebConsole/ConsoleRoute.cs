using Google.Protobuf.Reflection;

namespace Store.WebConsole;

/// <summary>What the console proxy does with a request. Only <see cref="ConsoleRouter"/> decides it.</summary>
public closed record ConsoleRoute
{
    /// <summary>A static file. It contains no data, and must be served without the user's credentials.</summary>
    public sealed record Page(string Path) : ConsoleRoute;

    /// <summary>The exchange of the link's token for a session.</summary>
    public sealed record Session : ConsoleRoute;

    /// <summary>The description of the proxy.</summary>
    public sealed record Info : ConsoleRoute;

    /// <summary>The plan for a restore of Kubernetes objects.</summary>
    public sealed record PlanRestore : ConsoleRoute;

    /// <summary>A restore of Kubernetes objects.</summary>
    public sealed record ApplyRestore : ConsoleRoute;

    /// <summary>The cancellation of a running restore of Kubernetes objects.</summary>
    public sealed record CancelRestore : ConsoleRoute;

    /// <summary>The member's metrics.</summary>
    public sealed record Metrics : ConsoleRoute;

    /// <summary>One of the <see cref="ConsoleMethods"/>, which is called with the user's credentials.</summary>
    public sealed record Rpc(string GatewayPath, MethodDescriptor Method) : ConsoleRoute;

    public sealed record Denied(string Reason) : ConsoleRoute;

    public sealed record NotFound : ConsoleRoute;
}
