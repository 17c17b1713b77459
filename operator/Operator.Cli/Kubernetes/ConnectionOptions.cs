namespace Operator.Cli.Kubernetes;

/// <summary>
/// The kubectl flags that select the cluster and the user. They are passed to every kubectl invocation.
/// </summary>
static class ConnectionOptions
{
    /// <summary>
    /// The namespace of the operator. It is not discovered from labels, because a tenant can put the operator's labels
    /// on any of their own pods.
    /// </summary>
    public static readonly Option<string> OperatorNamespace = new("--operator-namespace")
    {
        Description = "Namespace in which the operator runs",
        DefaultValueFactory = _ => "store-system",
    };

    public static readonly IReadOnlyList<Option> All =
    [
        Value("--namespace", "Namespace of the StoreCluster", "-n"),
        Value("--context", "Name of the kubeconfig context to use"),
        Value("--kubeconfig", "Path to the kubeconfig file. All other kubectl connection flags are also supported"),
        Value("--server", null, "-s"),
        .. (
            "--cluster --user --as --as-group --as-uid --as-user-extra --token --username --password --request-timeout"
            + " --tls-server-name --certificate-authority --client-certificate --client-key --cache-dir"
        )
            .Split(' ')
            .Select(name => Value(name, null)),
        new Option<bool>("--insecure-skip-tls-verify") { Recursive = true, Hidden = true },
    ];

    public static List<string> ToArguments(ParseResult parsed) =>
        [
            .. from option in All
            let given = parsed.GetResult(option)
            where given is { Implicit: false }
            from value in given.Tokens.Select(token => token.Value).DefaultIfEmpty("true")
            select $"{option.Name}={value}",
        ];

    static Option<string[]> Value(string name, string? description, params string[] aliases) =>
        new(name, aliases)
        {
            Description = description,
            Hidden = description is null,
            Recursive = true,
            Arity = ArgumentArity.OneOrMore,
        };
}
