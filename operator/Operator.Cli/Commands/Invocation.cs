using System.Text.Json;
using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;
using Operator.Cli.Tunnel;

namespace Operator.Cli.Commands;

/// <summary>One run of a command: its arguments, and kubectl with the user's connection flags.</summary>
sealed class Invocation(ParseResult parsed, CancellationToken cancellation)
{
    const int Interrupted = 130;

    public static readonly Argument<string> Name = new("NAME") { Description = "Name of the StoreCluster" };

    public static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask for confirmation" };

    public static readonly Option<string> Member = new("--member")
    {
        Description = "The member to connect to, even if it is not ready. By default, the leader or a ready member",
    };

    public ParseResult Parsed => parsed;

    public CancellationToken Cancellation => cancellation;

    public Kubectl Kubectl { get; } = new(ConnectionOptions.Of(parsed), cancellation);

    public int ExitCode { get; set; }

    /// <summary>Reports an expected failure as one line and exit code 1.</summary>
    public async Task<int> RunAsync(Func<Invocation, Task> command)
    {
        try
        {
            await command(this);
            return ExitCode;
        }
        catch (Exception) when (cancellation.IsCancellationRequested)
        {
            return Interrupted;
        }
        catch (Exception error)
            when (error is PluginException or IOException or UnauthorizedAccessException or JsonException)
        {
            if (error.Message.Length > 0)
                Terminal.Note($"error: {error.Message}");
            return 1;
        }
    }

    public Task<StoreCluster> ClusterAsync() => Kubectl.GetAsync<StoreCluster>(parsed.GetRequiredValue(Name));

    /// <summary>The cluster, provided that the operator would act on a request for it.</summary>
    public async Task<StoreCluster> ActiveClusterAsync(bool allowSuspended = false) =>
        await ClusterAsync() switch
        {
            { Spec.Paused: true } paused => throw new PluginException(
                $"StoreCluster {paused.Name()} is paused; set spec.paused to false"
            ),
            { Spec.Suspend: true } suspended when !allowSuspended => throw new PluginException(
                $"StoreCluster {suspended.Name()} is suspended; run kubectl storecluster resume {suspended.Name()}"
            ),
            var cluster => cluster,
        };

    public Task<MemberTunnel> OpenTunnelAsync(StoreCluster cluster) =>
        MemberTunnel.OpenAsync(Kubectl, cluster, parsed.GetValue(Member));

    /// <summary>Shows what will happen, and throws unless the user agrees.</summary>
    public async Task ConfirmAsync(params string[] consequences)
    {
        Array.ForEach(consequences, Terminal.Note);
        if (parsed.GetValue(Yes))
            return;
        if (Console.IsInputRedirected)
            throw new PluginException("standard input is not a terminal; use --yes to confirm. Nothing was changed");
        await Console.Error.WriteAsync("Continue? [y/N] ");
        var reply = await Task.Run(Console.ReadLine, cancellation).WaitAsync(cancellation);
        if (reply?.Trim().ToLowerInvariant() is not ("y" or "yes"))
            throw new PluginException("not confirmed. Nothing was changed");
    }
}
