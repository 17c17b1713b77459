namespace Operator.Cli.Kubernetes;

/// <summary>kubectl's flags that select the cluster and the user. Every call of kubectl receives all of them.</summary>
static class ConnectionOptions
{
    /// <summary>The user names it, because a tenant can put the operator's labels on any pod of their own.</summary>
    public static readonly Option<string> OperatorNamespace = new("--operator-namespace")
    {
        Description = "Namespace in which the operator runs",
        DefaultValueFactory = _ => "store-system",
    };

    public static readonly IReadOnlyList<Option> All =
    [
        Value("--namespace", "Namespace of the StoreCluster", "-n"),
        Value("--context", "Name of the kubeconfig context to use"),
        Value("--kubeconfig", "Path of the kubeconfig file. The other connection flags of kubectl also work"),
        Value("--server", null, "-s"),
        .. (
            "--cluster --user --as --as-group --as-uid --as-user-extra --token --username --password --request-timeout"
            + " --tls-server-name --certificate-authority --client-certificate --client-key --cache-dir"
        )
            .Split(' ')
            .Select(name => Value(name, null)),
        new Option<bool>("--insecure-skip-tls-verify") { Recursive = true, Hidden = true },
    ];

    public static List<string> Of(ParseResult parsed) =>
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
