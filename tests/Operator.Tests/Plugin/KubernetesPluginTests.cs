using System.Diagnostics;
using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests the kubectl plugin against a real API server. No operator runs, so the tests write the status themselves.
/// </summary>
[Collection<ControlPlaneTests>]
[Tier2]
public sealed class KubernetesPluginTests(ControlPlane plane) : IAsyncLifetime
{
    const string Group = "storecluster.io",
        Version = "v1beta1";

    /// <summary>
    /// A fake etcdctl that prints the member's response, followed by the input, the arguments and the user name that it
    /// received.
    /// </summary>
    const string Etcdctl = """
        socket=${ETCDCTL_ENDPOINTS#unix://}
        curl -sS --http2-prior-knowledge --unix-socket "$socket" http://localhost/range
        echo "|$(cat)|$*|$ETCDCTL_USER|$(ls -ld "${socket%/*}" | cut -c1-10)"
        exit 7
        """;

    readonly string name = $"p{Guid.NewGuid():n}"[..9];
    readonly ExternalCA ca = ExternalCA.Root(DateTime.UtcNow);

    /// <summary>
    /// Each test has its own namespace, because other test classes run an operator in the fixture's namespace.
    /// </summary>
    string Namespace => $"{plane.Namespace}-{name}";

    PluginSandbox plugin = null!;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        await plane.Client.CoreV1.CreateNamespaceAsync(
            new() { Metadata = new() { Name = Namespace } },
            cancellationToken: Cancellation
        );
        plugin = new PluginSandbox(Namespace);
    }

    public async ValueTask DisposeAsync()
    {
        if (plugin is null)
            return;
        plugin.Dispose();
        await plane.Client.CoreV1.DeleteNamespaceAsync(Namespace);
    }

    [Fact]
    public async Task Check_uses_the_API_server_and_executes_nothing_in_a_pod_with_the_operators_label()
    {
        await CreatePodAsync("store-operator", new() { ["app.kubernetes.io/name"] = "store-operator" });
        static string Manifest(string name, string spec) =>
            $"---\napiVersion: {Group}/{Version}\nkind: StoreCluster\nmetadata: {{name: {name}}}\nspec: {spec}\n";
        Assert.Equal(
            new(0, "StoreCluster good: ok\n", ""),
            await plugin.RunAsync("check -f -", Manifest("good", "{}"))
        );
        var json = await plugin.RunAsync("check -f - -o json", Manifest("good", "{}"));
        Assert.Equal("good", (string?)JsonNode.Parse(json.Output)!["objects"]![0]!["name"]);
        var typo = await plugin.RunAsync("check -f -", Manifest("typo", "{replica: 3}"));
        Assert.Contains("spec.replica", typo.Error, StringComparison.Ordinal);
        const string Window = "{schedule: '0 0 30 2 *', durationSeconds: 3600}";
        var never = await plugin.RunAsync("check -f -", Manifest("never", $"{{update: {{windows: [{Window}]}}}}"));
        Assert.Contains("StoreCluster never: spec.update.windows[0].schedule", never.Output, StringComparison.Ordinal);
        Assert.Equal((1, 1), (typo.ExitCode, never.ExitCode));
        Assert.DoesNotContain("exec", plugin.Calls, StringComparison.Ordinal);
        Assert.Empty(await ListAsync("storeclusters"));
    }

    [Fact]
    public async Task Check_fails_for_a_LimitRange_that_rejects_the_pods_and_warns_about_a_small_quota()
    {
        await plane.Client.CoreV1.CreateNamespacedLimitRangeAsync(
            KubernetesYaml.Deserialize<V1LimitRange>(
                "{metadata: {name: strict}, spec: {limits: [{type: Container, max: {memory: 256Mi}}]}}"
            ),
            Namespace,
            cancellationToken: TestContext.Current.CancellationToken
        );
        await plane.Client.CoreV1.CreateNamespacedResourceQuotaAsync(
            KubernetesYaml.Deserialize<V1ResourceQuota>(
                "{metadata: {name: team}, spec: {hard: {persistentvolumeclaims: '4'}}}"
            ),
            Namespace,
            cancellationToken: TestContext.Current.CancellationToken
        );
        var manifest = $"{{apiVersion: {Group}/{Version}, kind: StoreCluster, metadata: {{name: orders}}, spec: {{}}}}";
        var result = await plugin.RunAsync("check -f -", $"---\n{manifest}");
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("orders: LimitRange strict rejects container store", result.Output, StringComparison.Ordinal);
        Assert.Contains("warning: ResourceQuota team leaves 4 of", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("suspend orders --contxt staging", "unknown argument --contxt")]
    [InlineData("suspend orders payments", "unknown argument payments")]
    [InlineData("suspend --all", "not a valid name")]
    [InlineData("report ../orders", "not a valid name")]
    [InlineData("restart orders --timeout soon", "such as 90s")]
    public async Task An_invalid_command_line_sends_no_request(string arguments, string error)
    {
        var result = await plugin.RunAsync(arguments);
        Assert.Equal((true, "", ""), (result.ExitCode != 0, result.Output, plugin.Calls));
        Assert.Contains(error, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_flags_are_passed_to_kubectl()
    {
        await CreateClusterAsync();
        var result = await plugin.RunAsync("--as intruder resume orders --as-group=a --as-group b");
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("User \"intruder\" cannot get", result.Error, StringComparison.Ordinal);
        Assert.StartsWith(
            $"--namespace={Namespace} --as=intruder --as-group=a --as-group=b get",
            plugin.Calls,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Status_escapes_messages_and_reads_a_Lease_only_in_the_operators_namespace()
    {
        await CreateClusterAsync();
        var degraded = Condition("Degraded", "True", "\u001b]52;c;AAAA\u0007\nforged");
        await SetStatusAsync(
            new { @operator = "kube-system/kube-controller-manager", conditions = new[] { degraded } }
        );
        var status = await plugin.RunAsync("status orders");
        Assert.Contains(
            @"Degraded=True (Test): \u001b]52;c;AAAA\u0007 forged",
            status.Output,
            StringComparison.Ordinal
        );
        Assert.Matches(@"orders-1 +Leader +Ready", status.Output);
        var json = (await plugin.RunAsync("status orders -o json")).Output;
        Assert.DoesNotContain("\u001b", json, StringComparison.Ordinal);
        Assert.Equal("orders-1", (string?)JsonNode.Parse(json)!["status"]!["leader"]);
        Assert.DoesNotContain("kube-system", plugin.Calls, StringComparison.Ordinal);

        await SetStatusAsync(new { @operator = "store-system/gone" });
        Assert.Contains(
            "the operator has not run since",
            (await plugin.RunAsync("status orders")).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Destructive_commands_change_nothing_without_a_terminal_or_the_yes_flag()
    {
        var before = (await CreateClusterAsync()).ResourceVersion();
        foreach (var command in new[] { "suspend orders", "replace-member orders orders-2" })
        {
            var result = await plugin.RunAsync(command, "yes\n");
            Assert.Equal(1, result.ExitCode);
            Assert.Contains("use --yes to confirm", result.Error, StringComparison.Ordinal);
        }

        Assert.Equal(before, (await ReadAsync()).ResourceVersion());
    }

    [Fact]
    public async Task Suspend_waits_for_the_status_of_the_new_spec_and_resume_releases_the_field()
    {
        await CreateClusterAsync();
        var timedOut = await plugin.RunAsync("suspend orders --yes --timeout 0s");
        Assert.Equal((1, true), (timedOut.ExitCode, (await ReadAsync()).Spec.Suspend));
        Assert.Contains("timed out", timedOut.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await plugin.RunAsync("resume orders --wait=false")).ExitCode);
        var resumed = await ReadAsync();
        Assert.False(resumed.Spec.Suspend);
        Assert.DoesNotContain(
            "suspend",
            KubernetesJson.Serialize(
                resumed.Metadata.ManagedFields.Where(entry =>
                    entry.Manager.StartsWith("kubectl", StringComparison.Ordinal)
                )
            ),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Replace_member_waits_until_the_member_is_gone_and_fails_when_the_cluster_stalls()
    {
        await CreateClusterAsync();
        var replacing = plugin.RunAsync("replace-member orders orders-2 --yes");
        await UntilAnnotatedAsync(Annotations.ReplaceMember, "orders-2");
        await SetStatusAsync(new { members = Members(1, 3, 4) });
        Assert.EndsWith("Members: orders-1, orders-3, orders-4\n", (await replacing).Output, StringComparison.Ordinal);

        await SetStatusAsync(new { conditions = new[] { Condition("Stalled", "True", "no node fits") } });
        var stalled = await plugin.RunAsync("replace-member orders orders-3 --yes");
        Assert.Equal(1, stalled.ExitCode);
        Assert.Contains("is stalled: no node fits", stalled.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Finalize_requests_the_available_level_after_a_confirmation_and_only_after_the_update()
    {
        await CreateClusterAsync();
        var ready = Condition("Ready", "True", "");
        await SetStatusAsync(
            new
            {
                featureLevel = 1,

                conditions = new[] { ready },
            }
        );
        Assert.Equal(0, (await plugin.RunAsync("finalize orders")).ExitCode);
        var updating = new[] { ready, Condition("UpdatePending", "True", "") };
        await SetStatusAsync(new { availableFeatureLevel = 2, conditions = updating });
        Assert.Equal(1, (await plugin.RunAsync("finalize orders --yes --wait=false")).ExitCode);
        await SetStatusAsync(new { conditions = new[] { ready } });
        Assert.Contains("Feature level: 1; level 2", (await plugin.RunAsync("status orders")).Output);
        Assert.Contains("use --yes to confirm", (await plugin.RunAsync("finalize orders")).Error);
        Assert.Null((await ReadAsync()).Spec.Update.FeatureLevel);

        var timedOut = await plugin.RunAsync("finalize orders --yes --timeout 0s");

        Assert.Contains("timed out", timedOut.Error, StringComparison.Ordinal);
        Assert.Equal(2, (await ReadAsync()).Spec.Update.FeatureLevel);
    }

    [Fact]
    public async Task Release_volumes_lists_the_UIDs_of_the_confirmed_PVCs()
    {
        await CreateClusterAsync();
        var kept = new
        {
            claimName = "data-orders-8-0",
            uid = "uid-8",
            message = "retained",
        };
        await SetStatusAsync(
            new { retainedVolumes = new[] { kept, kept with { claimName = "data-orders-9-0", uid = "uid-9" } } }
        );
        Assert.Equal(1, (await plugin.RunAsync("release-volumes orders")).ExitCode);
        Assert.Equal(1, (await plugin.RunAsync("release-volumes orders data-orders-1-0 --yes")).ExitCode);
        Assert.Null((await ReadAsync()).Spec.Storage.ReleasedVolumes);

        Assert.Equal(0, (await plugin.RunAsync("release-volumes orders data-orders-9-0 --yes --wait=false")).ExitCode);
        Assert.Equal(["uid-9"], (await ReadAsync()).Spec.Storage.ReleasedVolumes);
        Assert.Equal(1, (await plugin.RunAsync("release-volumes orders --yes --timeout 0s")).ExitCode);
        Assert.Equal(["uid-8", "uid-9"], (await ReadAsync()).Spec.Storage.ReleasedVolumes);
    }

    [Fact]
    public async Task Resume_primary_names_the_current_wait_after_a_confirmation()
    {
        const string WaitId = "wait-00c0ffee00c0ffee";
        await CreateClusterAsync(
            """
            {"replication": {"site": "a", "credentialsSecretRef": {"name": "key"}, "sites": [
              {"name": "a", "endpoints": ["https://a:2379"]}, {"name": "b", "endpoints": ["https://b:2379"]}]}}
            """
        );
        Assert.Equal(1, (await plugin.RunAsync("resume-primary orders --yes --wait=false")).ExitCode);
        await SetStatusAsync(new { replication = new { role = "Waiting", waitId = WaitId } });
        Assert.Contains("use --yes to confirm", (await plugin.RunAsync("resume-primary orders")).Error);
        Assert.Null((await ReadAsync()).Spec.Replication!.Resume);

        Assert.Equal(0, (await plugin.RunAsync("resume-primary orders --yes --wait=false")).ExitCode);

        Assert.Equal(WaitId, (await ReadAsync()).Spec.Replication!.Resume);
    }

    [Fact]
    public async Task Restart_is_complete_only_when_the_status_confirms_it()
    {
        await CreateClusterAsync();
        var restart = plugin.Start("restart orders");
        Assert.Contains("waiting", await restart.StandardError.ReadLineAsync(Cancellation), StringComparison.Ordinal);
        await SetStatusAsync(new { restartedAt = (await ReadAsync()).GetAnnotation(Annotations.RestartedAt) });
        Assert.EndsWith("Restarted.\n", (await PluginSandbox.FinishAsync(restart)).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Transfer_leader_chooses_a_follower_and_specifies_the_current_term()
    {
        await CreateClusterAsync();
        var transfer = plugin.RunAsync("transfer-leader orders");
        await UntilAnnotatedAsync(Annotations.TransferLeader, "orders-2@5");
        await SetStatusAsync(new { leader = "orders-2", term = 6 });
        Assert.EndsWith("The leader is orders-2.\n", (await transfer).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Succeeded", 0, "Backed up revision 42")]
    [InlineData("Failed", 1, "backup failed: the bucket is full")]
    public async Task Backup_creates_a_StoreBackup_and_reports_its_outcome(string phase, int exitCode, string outcome)
    {
        await CreateClusterAsync(
            """{"backup": {"target": {"s3": {"bucket": "backups"}}, "encryptionKeySecretRef": {"name": "key"}}}"""
        );
        var backup = plugin.RunAsync("backup orders");
        var created = await UntilCreatedAsync("storebackups");
        await SetStatusAsync(
            new
            {
                phase,
                revision = 42,
                message = "the bucket is full",
            },
            "storebackups",
            created
        );
        var result = await backup;
        Assert.Equal(exitCode, result.ExitCode);
        Assert.Contains(outcome, result.Output + result.Error, StringComparison.Ordinal);
        var listing = (await plugin.RunAsync("backups orders")).Output;
        Assert.Matches($"{created} +{phase}", listing);
        Assert.StartsWith("The backups have not been inspected.", listing, StringComparison.Ordinal);
        var listed = JsonNode.Parse((await plugin.RunAsync("backups orders -o json")).Output)!["storeBackups"]![0]!;
        Assert.Equal($"{created} {phase}", $"{listed["name"]} {listed["status"]!["phase"]}");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Restore_confirms_with_the_status_field_and_withdraws_an_unconfirmed_request(bool yes)
    {
        await CreateClusterAsync();
        var restore = plugin.RunAsync($"restore-cluster orders --at 7 --wait=false --yes={yes}");
        var plan = new
        {
            phase = "AwaitingConfirmation",
            confirmation = "orders@incarnation=3",
            message = "set spec.confirm to other@incarnation=9",
        };
        await SetStatusAsync(plan, "storerestores", await UntilCreatedAsync("storerestores"));
        Assert.Equal(yes ? 0 : 1, (await restore).ExitCode);
        Assert.Equal(
            yes ? ["7 orders@incarnation=3"] : [],
            (await ListAsync("storerestores")).Select(item =>
                $"{item!["spec"]!["revision"]} {item["spec"]!["confirm"]}"
            )
        );
    }

    [Theory]
    [InlineData(false, false, "IfUnused")]
    [InlineData(true, false, null)]
    [InlineData(true, true, "DiscardWrites")]
    public async Task Canceling_a_restore_discards_writes_only_after_a_confirmation(
        bool serves,
        bool yes,
        string? expected
    )
    {
        await CreateClusterAsync();
        var restore = new StoreRestore
        {
            Metadata = new() { Name = "back" },
            Spec = new() { ClusterRef = new() { Name = "orders" } },
        };
        await plane.Client.CustomObjects.CreateNamespacedCustomObjectAsync(
            restore,
            Group,
            Version,
            Namespace,
            "storerestores",
            cancellationToken: Cancellation
        );
        var uid = (string)Assert.Single(await ListAsync("storerestores"))!["metadata"]!["uid"]!;
        var status = new StoreClusterStatus
        {
            BootstrappedAt = serves ? World.Now : null,
            InPlaceRestore = new() { Name = "back", Uid = uid },
        };
        await SetStatusAsync(JsonNode.Parse(KubernetesJson.Serialize(status))!);

        var result = await plugin.RunAsync($"cancel-restore orders --wait=false --yes={yes}");

        Assert.Equal(expected is null, result.Error.Contains("use --yes to confirm", StringComparison.Ordinal));
        Assert.Equal(expected is null ? 1 : 0, result.ExitCode);
        Assert.Equal(expected, (string?)Assert.Single(await ListAsync("storerestores"))!["spec"]!["cancel"]);
    }

    [Fact]
    public async Task A_tenant_is_restored_without_access_to_its_cluster()
    {
        var tenant = new StoreTenant
        {
            Metadata = new() { Name = "shop" },
            Spec = new()
            {
                ClusterRef = new() { Name = "shared", Namespace = "stores" },
                Secret = new() { Name = "etcd" },
            },
        };
        await plane.Client.CustomObjects.CreateNamespacedCustomObjectAsync(
            tenant,
            Group,
            Version,
            Namespace,
            "storetenants",
            cancellationToken: Cancellation
        );
        var restore = plugin.RunAsync("restore-tenant shop --at 7 --wait=false --yes");
        var plan = new { phase = "AwaitingConfirmation", confirmation = "shop@incarnation=3.0" };
        await SetStatusAsync(plan, "storerestores", await UntilCreatedAsync("storerestores"));
        Assert.Equal(0, (await restore).ExitCode);
        var spec = Assert.Single(await ListAsync("storerestores"))!["spec"]!;
        Assert.Equal(
            "shop 7 shop@incarnation=3.0",
            $"{spec["tenantRef"]!["name"]} {spec["revision"]} {spec["confirm"]}"
        );
    }

    [Fact]
    public async Task A_report_omits_secret_values_and_the_logs_of_pods_that_merely_have_matching_labels()
    {
        var cluster = await CreateClusterAsync(
            """
            {"podTemplate": {"spec": {"containers": [
                {"name": "store", "env": [{"name": "PASSWORD", "value": "hunter2 \"and\" more"}]},
                {"name": "side", "image": "side", "args": ["hunter2"]}
            ]}}}
            """
        );
        await CreateMemberAsync(cluster);
        await CreatePodAsync("orders-2-0", Labels.ForCluster("orders"));
        await CreatePodAsync("impostor", new() { ["app.kubernetes.io/name"] = "store-operator" });
        await SetStatusAsync(
            new
            {
                @operator = $"{Namespace}/impostor",
                conditions = new[]
                {
                    Condition("Ready", "False", "https://u:hunter2@files.example/etcd.db?signature=hunter2"),
                },
            }
        );
        var files = await ExtractAsync(plugin.At((await plugin.RunAsync("report orders")).Output.Trim()));
        Assert.All(files.Values, text => Assert.DoesNotContain("hunter2", text, StringComparison.Ordinal));
        Assert.Equal(
            "PASSWORD",
            (string?)
                JsonNode.Parse(files["storecluster.json"])![0]!["spec"]!["podTemplate"]!["spec"]!["containers"]![0]![
                    "env"
                ]![0]!["name"]
        );
        Assert.Contains("StatefulSet", files["objects.json"], StringComparison.Ordinal);
        Assert.Equal("[]", files["backups.json"]);
        Assert.Equal((true, false), (files.ContainsKey("orders-1-0.log"), files.ContainsKey("orders-2-0.log")));
        Assert.Contains("--namespace=store-system logs --selector", plugin.Calls, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("https", "CN=corporate")]
    [InlineData("http", "")]
    public async Task Etcdctl_gets_the_clusters_credentials_and_passes_input_and_exit_code_through(
        string scheme,
        string certificate
    )
    {
        await using var member = await ServeAsync(scheme, ca);
        var result = await plugin.RunAsync("etcdctl orders -- lock @key -n -- true", "input");
        Assert.Equal(new(7, $"/range {certificate}|input|lock @key -n -- true|root:hunter2|drwx------\n", ""), result);
        Assert.DoesNotContain("hunter2", plugin.Calls, StringComparison.Ordinal);
        Assert.Empty(Directory.GetDirectories(plugin.At("tmp")));
    }

    [Fact]
    public async Task The_plugin_sends_the_intermediate_CA_of_its_certificate()
    {
        await using var member = await ServeAsync("https", ca);
        var intermediate = ca.Intermediate();
        var (pem, key) = intermediate.Sign([], DateTime.UtcNow.AddHours(-1), DateTime.UtcNow.AddDays(1));
        var secret = ExternalCA.Secret("orders-client-tls", pem + intermediate.Pem, key, ca.Pem);
        await plane.Client.CoreV1.ReplaceNamespacedSecretAsync(
            secret,
            secret.Name(),
            Namespace,
            cancellationToken: Cancellation
        );
        var result = await plugin.RunAsync("etcdctl orders -- get key");
        Assert.StartsWith("/range CN=corporate", result.Output, StringComparison.Ordinal);
        Assert.Contains("CN=intermediate", member.Intermediates);
    }

    [Fact]
    public async Task Etcdctl_is_stopped_and_its_directory_removed_on_a_signal()
    {
        await using var member = await ServeAsync("https", ca);
        plugin.Install("etcdctl", "echo started; exec sleep 600");
        var running = plugin.Start("etcdctl orders -- watch key");
        Assert.Equal("started", await running.StandardOutput.ReadLineAsync(Cancellation));
        Assert.Single(Directory.GetDirectories(plugin.At("tmp")));
        await Process.Start("kill", ["-TERM", $"{running.Id}"]).WaitForExitAsync(Cancellation);
        Assert.NotEqual(0, (await PluginSandbox.FinishAsync(running)).ExitCode);
        Assert.Empty(Directory.GetDirectories(plugin.At("tmp")));
    }

    [Fact]
    public async Task Neither_a_pod_with_a_members_labels_nor_a_server_of_another_CA_receives_credentials()
    {
        await using var member = await ServeAsync("https", ExternalCA.Root(DateTime.UtcNow));
        await CreatePodAsync("orders-2-0", Labels.ForCluster("orders"));
        var binary = await plugin.RunAsync("etcdctl orders -- get \uFFFDtenants/");
        Assert.Contains("not valid UTF-8", $"{binary}", StringComparison.Ordinal);
        var impostor = await plugin.RunAsync("etcdctl orders --member orders-2 -- get key");
        Assert.Contains("pod for member orders-2", impostor.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("port-forward", plugin.Calls, StringComparison.Ordinal);
        var untrusted = await plugin.RunAsync("etcdctl orders -- get key");
        Assert.Equal((1, ""), (untrusted.ExitCode, untrusted.Output));
        Assert.Contains("untrusted certificate", untrusted.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_console_needs_no_certificate_in_the_browser()
    {
        await using var member = await ServeAsync("https", ca);
        plugin.Install("xdg-open", "");
        using var console = plugin.Start("console orders");
        try
        {
            using var browser = new HttpClient();
            Assert.Equal(
                "/console/ CN=corporate",
                await browser.GetStringAsync(await console.StandardOutput.ReadLineAsync(Cancellation), Cancellation)
            );
        }
        finally
        {
            console.Kill(entireProcessTree: true);
        }
    }

    [Fact]
    public async Task Kubectl_completes_commands_clusters_and_valid_member_names()
    {
        await CreateClusterAsync();
        await SetStatusAsync(new { members = Members(1).Append(new { name = "$(reboot)", state = "Ready" }) });
        Assert.Equal(0, (await plugin.RunAsync("completion")).ExitCode);
        async Task<string> CompleteAsync(string words) =>
            (await PluginSandbox.FinishAsync(plugin.StartShell($"kubectl __complete storecluster {words}"))).Output;
        Assert.Equal("restart\nrestore-cluster\nrestore-tenant\n:4\n", await CompleteAsync("rest"));
        Assert.Equal("orders\n:4\n", await CompleteAsync($"status -n {Namespace} ''"));
        Assert.Equal("orders-1\n:4\n", await CompleteAsync($"replace-member orders -n {Namespace} ''"));
    }

    /// <summary>
    /// Creates a single-member cluster with authentication enabled. The member is a local server whose certificate is
    /// signed by <paramref name="issuer"/>.
    /// </summary>
    async Task<FakeMember> ServeAsync(string scheme, ExternalCA issuer)
    {
        await CreateMemberAsync(await CreateClusterAsync("""{"auth": {"rootSecretRef": {"name": "root"}}}"""), scheme);
        // The plugin must ignore this Secret name.
        await SetStatusAsync(new { clientSecretName = "root" });
        var root = new V1Secret
        {
            Metadata = new() { Name = "root" },
            StringData = new Dictionary<string, string> { ["password"] = "hunter2" },
        };
        var now = DateTime.UtcNow;
        foreach (var secret in new[] { root, ca.Secret("orders-client-tls", now) })
            await plane.Client.CoreV1.CreateNamespacedSecretAsync(secret, Namespace, cancellationToken: Cancellation);
        var certificate = issuer.Sign([new MemberName("orders", 1).Host(Namespace)], now.AddHours(-1), now.AddDays(1));
        var member = await FakeMember.StartAsync(scheme == "https" ? certificate : null);
        plugin.ForwardTo(member.Port);
        plugin.Install("etcdctl", Etcdctl);
        return member;
    }

    async Task<StoreCluster> CreateClusterAsync(string spec = "{}")
    {
        var metadata = new { name = "orders", annotations = new { original = $$"""{"spec": {{spec}} }""" } };
        var cluster = new
        {
            apiVersion = $"{Group}/{Version}",
            kind = "StoreCluster",
            metadata,
            spec = JsonNode.Parse(spec),
        };
        await plane.Client.CustomObjects.CreateNamespacedCustomObjectAsync(
            JsonSerializer.SerializeToElement(cluster),
            Group,
            Version,
            Namespace,
            "storeclusters",
            cancellationToken: Cancellation
        );
        var conditions = new[] { Condition("Ready", "True", "3 of 3 members are ready") };
        await SetStatusAsync(
            new
            {
                observedGeneration = 1,
                leader = "orders-1",
                term = 5,
                members = Members(1, 2, 3),
                conditions,
            }
        );
        return await ReadAsync();
    }

    static IEnumerable<object> Members(params int[] numbers) =>
        numbers.Select(number => new { name = $"orders-{number}", state = "Ready" });

    static object Condition(string type, string status, string message) =>
        new
        {
            type,
            status,
            message,
            reason = "Test",
            observedGeneration = 1,
            lastTransitionTime = "2026-01-01T00:00:00Z",
        };

    async Task CreateMemberAsync(StoreCluster cluster, string scheme = "https")
    {
        var labels = Labels.ForCluster("orders");
        var set = new V1StatefulSet
        {
            Metadata = new()
            {
                Name = "orders-1",
                Labels = labels,
                OwnerReferences = [Labels.Owner(cluster)],
            },
            Spec = new()
            {
                Selector = new() { MatchLabels = labels },
                Template = new()
                {
                    Metadata = new() { Labels = labels },
                    Spec = Pod(scheme),
                },
            },
        };
        await plane.Client.AppsV1.CreateNamespacedStatefulSetAsync(set, Namespace, cancellationToken: Cancellation);
        await MarkReadyAsync("orders-1-0");
    }

    static V1PodSpec Pod(string scheme = "https") =>
        new()
        {
            // The pod must never be scheduled, because a kubelet would overwrite the status that the test sets.
            SchedulerName = "none",
            Containers =
            [
                new()
                {
                    Name = "store",
                    Image = "store",
                    Args = [$"--listen-client-urls={scheme}://0.0.0.0:2379"],
                },
            ],
        };

    async Task CreatePodAsync(string pod, Dictionary<string, string> labels)
    {
        var item = new V1Pod
        {
            Metadata = new()
            {
                Name = pod,
                NamespaceProperty = Namespace,
                Labels = labels,
            },
            Spec = Pod(),
        };
        // Admission rejects pods until the namespace has its default ServiceAccount.
        await Wait.UntilAsync(
            async () => (await plane.Api.CreateAsync(item, Cancellation)).Error is null,
            ControlPlane.Timeout,
            $"pod {pod} is created"
        );
        await MarkReadyAsync(pod);
    }

    async Task MarkReadyAsync(string pod)
    {
        await Wait.UntilAsync(
            async () => (await plane.Api.GetAsync<V1Pod>(new(Namespace, pod), Cancellation)).Value is not null,
            ControlPlane.Timeout,
            $"pod {pod} exists"
        );
        var ready = new { phase = "Running", conditions = new[] { new { type = "Ready", status = "True" } } };
        await plane.Client.CoreV1.PatchNamespacedPodStatusAsync(
            StatusPatch(ready),
            pod,
            Namespace,
            cancellationToken: Cancellation
        );
    }

    static V1Patch StatusPatch(object status) =>
        new(JsonSerializer.Serialize(new { status }), V1Patch.PatchType.MergePatch);

    Task<object> SetStatusAsync(object status, string plural = "storeclusters", string item = "orders") =>
        plane.Client.CustomObjects.PatchNamespacedCustomObjectStatusAsync(
            StatusPatch(status),
            Group,
            Version,
            Namespace,
            plural,
            item,
            cancellationToken: Cancellation
        );

    async Task<JsonArray> ListAsync(string plural)
    {
        var list = await plane.Client.CustomObjects.ListNamespacedCustomObjectAsync(
            Group,
            Version,
            Namespace,
            plural,
            cancellationToken: Cancellation
        );
        return JsonNode.Parse($"{list}")!["items"]!.AsArray();
    }

    async Task<StoreCluster> ReadAsync() =>
        KubernetesJson.Deserialize<StoreCluster>((await ListAsync("storeclusters"))[0]!.ToJsonString());

    Task UntilAnnotatedAsync(string key, string value) =>
        Wait.UntilAsync(
            async () => (await ReadAsync()).GetAnnotation(key) == value,
            TimeSpan.FromSeconds(60),
            $"{key} is {value}"
        );

    async Task<string> UntilCreatedAsync(string plural)
    {
        await Wait.UntilAsync(
            async () => (await ListAsync(plural)).Count > 0,
            TimeSpan.FromSeconds(60),
            $"an object exists in {plural}"
        );
        return (string)(await ListAsync(plural))[0]!["metadata"]!["name"]!;
    }

    static async Task<Dictionary<string, string>> ExtractAsync(string archive)
    {
        var files = new Dictionary<string, string>();
        await using var reader = new TarReader(new GZipStream(File.OpenRead(archive), CompressionMode.Decompress));
        while (await reader.GetNextEntryAsync(copyData: true, Cancellation) is { } entry)
        {
            using var text = new StreamReader(entry.DataStream ?? Stream.Null);
            files[Path.GetFileName(entry.Name)] = await text.ReadToEndAsync(Cancellation);
        }

        return files;
    }
}
