using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>A Kubernetes of a test's own, beside the one that KUBECONFIG may name.</summary>
/// <param name="run">Its folder, such as /run/kube-moves.</param>
/// <param name="port">Of its API server.</param>
/// <param name="network">The first half of its addresses.</param>
/// <param name="version">Such as 1.29.4; null for KUBE_VERSION or the scripts' default.</param>
sealed class OwnKubernetes(string run, string port, string network, string? version = null)
{
    /// <summary>Sourced by a shell, it leads kubectl there.</summary>
    public string Environment => $"{run}/env";

    public static void Require() =>
        Assert.SkipUnless(
            Binaries.KubeScripts is not null,
            "needs the scripts that bring up a Kubernetes in ../shared/kube"
        );

    /// <summary>One of the scripts that bring it up, look at it or take it down.</summary>
    public Task<ShellResult> RunAsync(string script, TimeSpan limit, params string[] arguments) =>
        Shell.RunAsync(
            Path.Combine(Binaries.KubeScripts!, script),
            arguments,
            Variables(),
            limit,
            cancellationToken: TestContext.Current.CancellationToken
        );

    /// <summary>Runs a bash command line in which kubectl and helm reach this cluster.</summary>
    public Task<ShellResult> ShellAsync(string line, TimeSpan limit, string? input = null) =>
        Shell.RunAsync(
            "bash",
            ["-c", $". {Environment}; {line}"],
            null,
            limit,
            input,
            TestContext.Current.CancellationToken
        );

    Dictionary<string, string> Variables()
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["KUBE_RUN"] = run,
            ["KUBE_PORT"] = port,
            ["KUBE_NET"] = network,
        };
        // An inherited cache would hold the programs of another version.
        if (version is not null)
            (variables["KUBE_VERSION"], variables["KUBE_CACHE"]) = (version, "");
        return variables;
    }
}
