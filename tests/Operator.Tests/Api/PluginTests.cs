using System.Diagnostics;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Core;
using Xunit;

namespace Operator.Tests;

/// <summary>operator/kubectl/kubectl-storecluster, with a kubectl that answers what a test wants.</summary>
public sealed class PluginTests
{
    const string Kubectl = """
        #!/usr/bin/env bash
        case "$*" in
        *"--context nowhere"*) ;;
        *"-o jsonpath={range"*) echo store-system/store-operator-0 ;;
        *status.operator*) echo store-system/store-operator ;;
        *"get lease store-operator -n store-system"*) cat renewed ;;
        *"exec -i"*) cat ;;
        *"-o name"*) echo pod/orders-1-0 ;;
        *"apply -f -"*) cat ;;
        *status.phase*) echo AwaitingConfirmation ;;
        *status.message*) echo "set spec.confirm to orders@epoch=1 to form StoreCluster orders anew" ;;
        *status.endpoints*) echo https://orders.shop.svc:2379 ;;
        *"--context server"*tls.client.mode*) echo Server ;;
        *tls.client.mode*) ;;
        *status.clientSecretName*) echo orders-client-tls ;;
        *port-forward*) echo "Forwarding from 127.0.0.1:41000 -> 2379" ;;
        *"-o json"*) cat objects.json ;;
        *) echo "kubectl $*" ;;
        esac
        """;

    static readonly JsonSerializerOptions AsKubectl = new()
    {
        WriteIndented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    /// <summary>As kubectl shows them.</summary>
    static string Objects()
    {
        var spec = new StoreClusterSpec
        {
            Replicas = 3,
            PodTemplate = new PodTemplateSpec
            {
                Spec = new V1PodSpec
                {
                    Containers =
                    [
                        new V1Container
                        {
                            Name = MemberStatefulSet.Store,
                            Env = [new V1EnvVar { Name = "PASSWORD", Value = "hunter2 \"and\" more" }],
                        },
                    ],
                },
            },
        };
        var text = KubernetesJson.Serialize(spec);
        var cluster = new StoreCluster
        {
            Metadata = new V1ObjectMeta
            {
                Name = "orders",
                Annotations = new Dictionary<string, string>
                {
                    ["kubectl.kubernetes.io/last-applied-configuration"] = $"{{\"spec\":{text}}}\n",
                    ["kapp.k14s.io/original"] = $"\n {{\"spec\":{text}}}",
                    ["objectset.rio.cattle.io/applied"] = "H4sIAAAAAAAA/hunter2",
                    ["from"] = "https://files.example/etcd.db?signature=hunter2&more",
                },
            },
            Spec = spec,
            Status = new StoreClusterStatus
            {
                Phase = "Running",
                Journal = new JournalStatus
                {
                    AcceptedSpec = text,
                    Update = new UpdateStatus { StableSpec = text },
                },
            },
        };
        return JsonSerializer.Serialize(JsonNode.Parse(KubernetesJson.Serialize(cluster)), AsKubectl);
    }

    [Fact]
    public async Task A_report_has_the_objects_and_no_value_of_a_variable()
    {
        var folder = Directory.CreateTempSubdirectory("plugin-");
        try
        {
            await RunAsync(folder.FullName, "report", "orders", "-n", "shop");
            await RunAsync(folder.FullName, "tar", "-xzf", "storecluster-orders.tar.gz");
            var files = Directory
                .GetFiles(Path.Combine(folder.FullName, "storecluster-orders"))
                .ToDictionary(path => Path.GetFileName(path)!, File.ReadAllText);
            var cluster = JsonNode.Parse(files["storecluster.json"])!;
            Assert.Equal("(left out)", (string?)cluster["status"]!["journal"]!["acceptedSpec"]);
            Assert.Equal(("orders", 3), ((string?)cluster["metadata"]!["name"], (int?)cluster["spec"]!["replicas"]));
            Assert.Equal(
                "https://files.example/etcd.db?(left out)",
                (string?)cluster["metadata"]!["annotations"]!["from"]
            );
            Assert.Contains("logs pod/orders-1-0", files["orders-1-0.log"], StringComparison.Ordinal);
            Assert.Contains("-n store-system store-operator-0", files["operator.log"], StringComparison.Ordinal);
            Assert.All(files.Values, text => Assert.DoesNotContain("hunter2", text, StringComparison.Ordinal));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("suspend", "kubectl -n shop patch storecluster orders --type merge -p {\"spec\":{\"suspend\":true}}")]
    [InlineData("resume", "kubectl -n shop patch storecluster orders --type merge -p {\"spec\":{\"suspend\":false}}")]
    public async Task A_cluster_is_sent_to_sleep_and_woken(string command, string said)
    {
        var folder = Directory.CreateTempSubdirectory("plugin-");
        try
        {
            Assert.Equal(said, (await RunAsync(folder.FullName, command, "orders", "-n", "shop")).Trim());
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("suspend orders --context staging", "--context staging")]
    [InlineData("suspend --namespace=shop orders", "--namespace=shop")]
    [InlineData("--kubeconfig other suspend orders -nshop", "--kubeconfig other -nshop")]
    public async Task Whatever_says_which_cluster_is_meant_reaches_kubectl(string arguments, string options)
    {
        var folder = Directory.CreateTempSubdirectory("plugin-");
        try
        {
            Assert.StartsWith(
                $"kubectl {options} patch storecluster orders ",
                await RunAsync(folder.FullName, arguments.Split(' ')),
                StringComparison.Ordinal
            );
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("suspend orders --contxt staging", "does not know --contxt")]
    [InlineData("suspend orders payments", "does not know payments")]
    [InlineData("suspend --all", "Which StoreCluster?")]
    [InlineData("check -f one.yaml two.yaml", "Which file?")]
    [InlineData("check -f - --context nowhere", "No operator runs here")]
    public async Task What_is_not_understood_asks_nobody_for_anything(string arguments, string words)
    {
        var folder = Directory.CreateTempSubdirectory("plugin-");
        try
        {
            var (code, output, error) = await TryAsync(folder.FullName, arguments.Split(' '));
            Assert.Equal((1, ""), (code, output));
            Assert.Contains(words, error, StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>Where the Lease cannot be read, nothing is said of it.</summary>
    [Theory]
    [InlineData("2026-01-02T03:04:05.678901Z", "The operator has not run since 2026-01-02T03:04:05.678901Z; ")]
    [InlineData("", "The operator has not run since its Lease was deleted; ")]
    [InlineData("9999-01-02T03:04:05.678901Z", "AwaitingConfirmation")]
    [InlineData(null, "AwaitingConfirmation")]
    public async Task A_status_that_nobody_keeps_any_more_is_not_told_as_news(string? renewed, string said)
    {
        var folder = Directory.CreateTempSubdirectory("plugin-");
        try
        {
            if (renewed is not null)
                await File.WriteAllTextAsync(
                    Path.Combine(folder.FullName, "renewed"),
                    renewed,
                    TestContext.Current.CancellationToken
                );
            Assert.StartsWith(said, await RunAsync(folder.FullName, "status", "orders"), StringComparison.Ordinal);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>While the spec is invalid, Ready does not say that the quorum is lost.</summary>
    [Fact]
    public void Conditions_that_are_bad_news_when_they_are_True_are_told() =>
        Assert.All([ConditionTypes.QuorumLost, ConditionTypes.Degraded, ConditionTypes.Stalled], type =>
            Assert.Contains(
                $"(eq .type \"{type}\")",
                File.ReadAllText(Repository.At("operator", "kubectl", "kubectl-storecluster")),
                StringComparison.Ordinal
            )
        );

    [Theory]
    [InlineData("-")]
    [InlineData("objects.json")]
    public async Task The_operator_checks_a_file_and_what_comes_through_a_pipe(string file)
    {
        var folder = Directory.CreateTempSubdirectory("plugin-");
        try
        {
            Assert.Equal(Objects(), await RunAsync(folder.FullName, "check", "-f", file));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public async Task A_restore_is_planned_and_the_command_that_confirms_it_can_be_pasted()
    {
        var folder = Directory.CreateTempSubdirectory("plugin-");
        try
        {
            var said = await RunAsync(
                folder.FullName,
                ["restore", "orders", "--member", "Best", "-n", "shop", "--context=staging"]
            );
            Assert.Contains("\n  member: Best\n", said, StringComparison.Ordinal);
            Assert.Contains(
                " -n shop --context=staging --type merge -p '{\"spec\":{\"confirm\":\"orders@epoch=1\"}}'",
                said,
                StringComparison.Ordinal
            );
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("console orders", true)]
    [InlineData("console orders --context server", false)]
    public async Task The_console_is_opened_through_a_tunnel(string arguments, bool wantsCertificate)
    {
        var folder = Directory.CreateTempSubdirectory("plugin-");
        try
        {
            var (code, output, error) = await TryAsync(folder.FullName, arguments.Split(' '));
            Assert.Equal((0, "https://localhost:41000/console/ is open until you press Ctrl-C"), (code, output.Trim()));
            Assert.Equal(wantsCertificate, error.Contains("in Secret orders-client-tls", StringComparison.Ordinal));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    static async Task<string> RunAsync(string folder, params string[] arguments)
    {
        var (code, output, error) = await TryAsync(folder, arguments);
        Assert.True(code == 0, output + error);
        return output;
    }

    static async Task<(int Code, string Output, string Error)> TryAsync(string folder, string[] arguments)
    {
        var kubectl = Path.Combine(folder, "kubectl");
        await File.WriteAllTextAsync(kubectl, Kubectl, TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "objects.json"),
            Objects(),
            TestContext.Current.CancellationToken
        );
        var plugin = Repository.At("operator", "kubectl", "kubectl-storecluster");
        var start =
            arguments[0] == "tar"
                ? new ProcessStartInfo("tar", arguments[1..])
                : new ProcessStartInfo(
                    "bash",
                    ["-c", "chmod +x kubectl && exec \"$0\" \"$@\" <objects.json", plugin, .. arguments]
                );
        start.WorkingDirectory = folder;
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.Environment["PATH"] = $"{folder}:{Environment.GetEnvironmentVariable("PATH")}";
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var error = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (process.ExitCode, await output, await error);
    }
}
