namespace LocalCluster;

/// <summary>A Kubernetes cluster that is dedicated to one test or benchmark and independent of KUBECONFIG.</summary>
/// <param name="run">The cluster's state directory, such as /run/kube-on-store.</param>
/// <param name="port">The port of the API server.</param>
/// <param name="network">The first two octets of the cluster's IP addresses.</param>
/// <param name="version">
/// The Kubernetes version, such as 1.29.4, or <c>null</c> to use KUBE_VERSION or the scripts' default.
/// </param>
public sealed class DedicatedKubernetes(string run, string port, string network, string? version = null)
{
    /// <summary>What a test or benchmark needs to start such a cluster.</summary>
    public const string Requirement = "requires the Kubernetes setup scripts in ../shared/kube";

    /// <summary>The path of the shell script that configures kubectl for this cluster when it is sourced.</summary>
    public string Environment => $"{run}/env";

    /// <summary>Additional flags for the API server, separated by spaces.</summary>
    public string? ApiServerArguments { get; init; }

    /// <summary>Additional flags for the controller manager, separated by spaces.</summary>
    public string? ControllerManagerArguments { get; init; }

    /// <exception cref="MissingProgramException">The setup scripts are missing.</exception>
    public static void Require()
    {
        if (Binaries.KubeScripts is null)
            throw new MissingProgramException(Requirement);
    }

    /// <summary>Runs one of the scripts that start, inspect or stop the cluster.</summary>
    public Task<ShellResult> RunAsync(string script, TimeSpan limit, params string[] arguments) =>
        Shell.RunAsync(Path.Combine(Binaries.KubeScripts!, script), arguments, Variables(), limit);

    /// <summary>Runs a bash command line in which kubectl and helm use this cluster.</summary>
    public Task<ShellResult> ShellAsync(string line, TimeSpan limit, string? input = null) =>
        Shell.RunAsync("bash", ["-c", $". {Environment}; {line}"], null, limit, input);

    Dictionary<string, string> Variables()
    {
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["KUBE_RUN"] = run,
            ["KUBE_PORT"] = port,
            ["KUBE_NET"] = network,
        };
        if (ApiServerArguments is not null)
            variables["KUBE_APISERVER_ARGS"] = ApiServerArguments;
        if (ControllerManagerArguments is not null)
            variables["KUBE_CONTROLLER_MANAGER_ARGS"] = ControllerManagerArguments;
        // Do not inherit KUBE_CACHE, because that cache contains the binaries of another Kubernetes version.
        if (version is not null)
            (variables["KUBE_VERSION"], variables["KUBE_CACHE"]) = (version, "");
        return variables;
    }
}
