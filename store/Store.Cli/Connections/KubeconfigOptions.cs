using System.CommandLine;
using Store.Kubernetes.Api;

namespace Store.Cli.Connections;

/// <summary>Defines the options that select a Kubernetes API server and its user.</summary>
static class KubeconfigOptions
{
    public static readonly Option<string> File = new("--kubeconfig")
    {
        HelpName = "FILE",
        Description = $"Kubeconfig file (default: $KUBECONFIG, ~/.kube/config or {Kubeconfig.KubeadmAdmin}).",
    };

    public static readonly Option<string> Context = new("--context")
    {
        HelpName = "NAME",
        Description = "Kubeconfig context (default: the current context).",
    };

    public static readonly Option<string> User = new("--as")
    {
        HelpName = "USER",
        Description = "Write namespaced objects as this Kubernetes user.",
    };

    public static IReadOnlyList<Option> All { get; } = [File, Context];

    /// <summary>Loads the kubeconfig that the options select.</summary>
    public static ApiServer Open(ParseResult parsed) => ApiServer.Open(parsed.GetValue(File), parsed.GetValue(Context));
}
