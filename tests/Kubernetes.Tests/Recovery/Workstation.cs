namespace Kubernetes.Tests;

/// <summary>An administrator's shell, with a working directory, the kubectl plugin, etcdctl and the store.</summary>
sealed class Workstation : IDisposable
{
    /// <summary>The plugin prompts only on a terminal, so the shell confirms with a flag.</summary>
    const string Confirming = """
        kubectl() {
          case $2 in
            restore-* | cancel-restore | release-volumes | replace-member | resume-primary | suspend)
              set -- "$@" --yes ;;
          esac
          command kubectl "$@"
        }
        """;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("guide-");
    readonly Dictionary<string, string> variables;

    /// <param name="contexts">The kubectl contexts and their namespaces. The first is the current one.</param>
    public Workstation(params (string Name, string Namespace)[] contexts)
    {
        var kubeconfig = Path.Combine(directory.FullName, "kubeconfig");
        File.WriteAllText(kubeconfig, Shell.Run("kubectl", "config", "view", "--flatten").Succeeded().Output);
        string Config(params string[] arguments) =>
            Shell.Run("kubectl", ["config", $"--kubeconfig={kubeconfig}", .. arguments]).Succeeded().Output;
        var identity = Config("view", "-o", "jsonpath=--cluster={.clusters[0].name} --user={.users[0].name}");
        foreach (var (name, @namespace) in contexts)
            Config(["set-context", name, $"--namespace={@namespace}", .. identity.Split(' ')]);
        Config("use-context", contexts[0].Name);
        string[] programs =
        [
            Repository.Built("operator/Operator.Cli", "kubectl-storecluster"),
            Binaries.Etcdctl,
            Binaries.Store,
        ];
        var path = programs.Select(Path.GetDirectoryName).Append(Environment.GetEnvironmentVariable("PATH"));
        variables = new(StringComparer.Ordinal) { ["KUBECONFIG"] = kubeconfig, ["PATH"] = string.Join(':', path) };
    }

    /// <summary>Runs a script that stops at the first error, and returns its standard output and error.</summary>
    /// <param name="values">The examples and placeholders in the script, each with the text that replaces it.</param>
    public async Task<string> RunAsync(string script, params (string Example, string Value)[] values)
    {
        foreach (var (example, value) in values)
            script = script.Contains(example, StringComparison.Ordinal)
                ? script.Replace(example, value, StringComparison.Ordinal)
                : throw new InvalidOperationException($"'{example}' does not occur in: {script}");
        Xunit.TestContext.Current.TestOutputHelper?.WriteLine($"{DateTime.UtcNow:HH:mm:ss} {script.Split('\n')[0]}");
        var whole = $"exec 2>&1\ncd {directory}\n{Confirming}\n{script}";
        return (await Shell.RunAsync("bash", ["-ec", whole], variables, GuideCluster.Limit)).Succeeded().Output.Trim();
    }

    public void Dispose() => directory.Delete(recursive: true);
}
