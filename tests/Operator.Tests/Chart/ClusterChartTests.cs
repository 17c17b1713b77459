using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Xunit;
using static Operator.Tests.ClusterChart;

namespace Operator.Tests;

/// <summary>Tests the store-cluster chart as Helm renders it, on its own and as a dependency.</summary>
[Tier2]
public sealed partial class ClusterChartTests
{
    const string Backup = "backup: {target: {volume: {claimName: backups} }, unencrypted: true}";

    const string Connection = """
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: connection}
        data:
          {{- range list "endpoint" "clientSecretName" "rootSecretName" "rootSecretKey" }}
          {{ . }}: {{ include (print "store-cluster." .) $.Subcharts.etcd | quote }}
          {{- end }}
        """;

    [Fact]
    public async Task The_chart_passes_helm_lint_in_strict_mode()
    {
        var (code, output) = await Helm.RunAsync("lint", "--strict", Location);
        Assert.True(code == 0, output);
    }

    /// <summary>Argo CD passes the APIs of the destination, which lack the CRD until the operator is synced.</summary>
    [Fact]
    public async Task By_default_the_spec_is_empty_and_renders_without_the_CRD()
    {
        var cluster = (await RenderAsync("", flags: "--api-versions=v1/Service")).OfKind("StoreCluster");
        Assert.Equal(("orders", "shop"), (NameOf(cluster), (string?)cluster["metadata"]!["namespace"]));
        AssertJson("{}", cluster["spec"]);
    }

    [Fact]
    public async Task The_test_pod_of_a_shadow_needs_no_linearizable_read()
    {
        var pod = (await RenderAsync("spec: {shadow: {endpoints: ['https://etcd:2379']} }")).OfKind("Pod");
        Assert.Contains("--check", $"{pod["spec"]!["containers"]![0]!["command"]}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_spec_of_every_sample_is_rendered_unchanged()
    {
        var samples = Directory
            .GetFiles(Repository.At("crds", "examples"), "storecluster*.yaml")
            .SelectMany(file => File.ReadAllText(file).Split("---\n"))
            .Where(document => document.Contains("\nkind: StoreCluster\n", StringComparison.Ordinal))
            .Select(document => document[document.IndexOf("\nspec:", StringComparison.Ordinal)..])
            .ToList();
        Assert.NotEmpty(samples);
        foreach (var values in samples)
            AssertJson(values, new JsonObject { ["spec"] = (await SpecAsync(values)).DeepClone() });
    }

    [Theory]
    [InlineData("shop", "{}", "shop-etcd")]
    [InlineData("shop-etcd-a", "{}", "shop-etcd-a")]
    [InlineData("shop", "{nameOverride: meta}", "shop-meta")]
    [InlineData("1-shop", "{fullnameOverride: store}", "store")]
    [InlineData("a-release-name-of-35-characters-abc", "{}", "a-release-name-of-35-characters-abc-etcd")]
    public async Task A_dependency_has_the_name_that_parent_charts_compute(string release, string values, string name)
    {
        using var parent = new ParentChart(Repository.Root, "", Connection);
        var objects = await RenderAsync($"etcd: {values}", parent.Location, release);
        Assert.Equal(name, NameOf(objects.OfKind("StoreCluster")));
        Assert.Equal($"https://{name}.shop.svc:2379", (string?)objects.OfKind("ConfigMap")["data"]!["endpoint"]);
    }

    [Theory]
    [InlineData("a-release-name-of-36-characters-abcd")]
    [InlineData("1-shop")]
    [InlineData("shop.eu")]
    public async Task A_name_that_the_operator_rejects_is_an_error_instead_of_being_changed(string release)
    {
        using var parent = new ParentChart(Repository.Root, "");
        Assert.Contains("fullnameOverride", await ErrorAsync("", parent.Location, release), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{}", "https", "orders-etcd-client-tls", "", "password")]
    [InlineData("{tls: {client: {mode: Permissive} } }", "https", "orders-etcd-client-tls", "", "password")]
    [InlineData(
        "{tls: {client: {issuer: {provided: {memberSecretRef: {name: a} } } } } }",
        "https",
        "",
        "",
        "password"
    )]
    [InlineData(
        "{tls: {client: {mode: Plaintext} }, auth: {rootSecretRef: {name: '{{ .Release.Name }}-root', key: pw} } }",
        "http",
        "",
        "orders-root",
        "pw"
    )]
    public async Task The_named_templates_describe_how_to_connect(
        string spec,
        string scheme,
        string clientSecret,
        string rootSecret,
        string key
    )
    {
        using var parent = new ParentChart(Repository.Root, $"etcd: {{spec: {spec} }}", Connection);
        var data = (await RenderAsync("", parent.Location)).OfKind("ConfigMap")["data"]!;
        Assert.Equal(
            [$"{scheme}://orders-etcd.shop.svc:2379", clientSecret, rootSecret, key],
            data.AsObject().Select(entry => (string?)entry.Value)
        );
    }

    [Fact]
    public async Task A_disabled_dependency_renders_nothing_and_ignores_its_values()
    {
        using var parent = new ParentChart(Repository.Root, "etcd: {enabled: true, replicaCount: 3}");
        Assert.Empty(await RenderAsync("etcd: {enabled: false}", parent.Location));
    }

    [Fact]
    public async Task Null_removes_the_defaults_of_the_parent_chart()
    {
        using var parent = new ParentChart(
            Repository.Root,
            $$"""
            etcd:
              image: {tag: latest}
              backupSchedules: {nightly: {schedule: "@daily"} }
              spec: {replicas: 1, {{Backup}} }
            """
        );
        var objects = await RenderAsync(
            "etcd: {image: null, backupSchedules: {nightly: null}, spec: {backup: null, auth: null} }",
            parent.Location,
            flags: "--skip-tests"
        );
        AssertJson("replicas: 1", Assert.Single(objects)["spec"]);
    }

    [Theory]
    [InlineData(
        "{defaultStorageClass: fast}",
        "{storage: {size: 1Gi} }",
        "storage: {size: 1Gi, storageClassName: fast}"
    )]
    [InlineData("{storageClass: '-'}", "{}", "storage: {storageClassName: ''}")]
    [InlineData("{storageClass: fast}", "{storage: {storageClassName: ''} }", "storage: {storageClassName: ''}")]
    [InlineData(
        "{imagePullSecrets: [a, {name: b}]}",
        "{}",
        "podTemplate: {spec: {imagePullSecrets: [name: a, name: b]} }"
    )]
    [InlineData(
        "{imagePullSecrets: [a], other: true}",
        "{podTemplate: {spec: {imagePullSecrets: [name: own]} } }",
        "podTemplate: {spec: {imagePullSecrets: [name: own]} }"
    )]
    public async Task Global_values_apply_where_the_spec_sets_nothing(string global, string spec, string expected)
    {
        using var parent = new ParentChart(Repository.Root, $"global: {global}\netcd: {{spec: {spec} }}");
        AssertJson(expected, await SpecAsync("", parent.Location));
    }

    [Fact]
    public async Task Only_the_names_of_referenced_objects_are_templates()
    {
        const string values = """
            backup: {target: {volume: {claimName: "NAME"} }, encryptionKeySecretRef: {name: "NAME"} }
            podTemplate: {metadata: {annotations: {name: "{{ with secret }}"} } }
            """;
        var spec = Yaml.Read<JsonObject>(values.Replace("NAME", "{{ .Release.Name }}", StringComparison.Ordinal));
        AssertJson(values.Replace("NAME", "orders", StringComparison.Ordinal), await SpecAsync($"spec: {spec}"));
    }

    [Fact]
    public async Task A_schedule_refers_to_the_cluster_and_has_its_metadata()
    {
        var objects = await RenderAsync(
            $$"""
            spec: { {{Backup}} }
            backupSchedules: {nightly: {schedule: "0 2 * * *", timeoutSeconds: 86400} }
            labels: {team: payments, app.kubernetes.io/instance: other}
            annotations: {helm.sh/resource-policy: keep}
            """
        );
        var schedule = objects.OfKind("StoreBackupSchedule");
        Assert.Equal("orders-nightly", NameOf(schedule));
        AssertJson("{clusterRef: {name: orders}, schedule: 0 2 * * *, timeoutSeconds: 86400}", schedule["spec"]);
        Assert.All([schedule["metadata"]!, objects.OfKind("StoreCluster")["metadata"]!], metadata =>
        {
            Assert.Equal("payments", (string?)metadata["labels"]!["team"]);
            Assert.Equal("orders", (string?)metadata["labels"]!["app.kubernetes.io/instance"]);
            AssertJson("helm.sh/resource-policy: keep", metadata["annotations"]);
        });
    }

    [Theory]
    [InlineData("spec: {storage: {sise: 1Gi} }", "sise")]
    [InlineData("spec: {podTemplate: {spec: {nodeSelecter: {} } } }", "nodeSelecter")]
    [InlineData("spec: {replicas: 2}", "replicas")]
    [InlineData("spec: {tls: {client: {mode: None} } }", "mode")]
    [InlineData("replicas: 1", "replicas")]
    [InlineData("backupSchedules: {nightly: {schedule: '@daily'} }", "spec.backup")]
    [InlineData($$"""{spec: { {{Backup}} }, backupSchedules: {nightly: {clusterRef: {name: a} } } }""", "clusterRef")]
    [InlineData("{auth: {rbac: {create: true} }, parentValues: [auth]}", "spec.auth.rootSecretRef")]
    public async Task An_invalid_value_is_named_in_the_error(string values, string named) =>
        Assert.Contains(named, await ErrorAsync(values), StringComparison.Ordinal);

    [Fact]
    public async Task Every_Bitnami_value_in_the_guide_is_rejected_with_the_replacement_that_the_guide_names()
    {
        var rows = MappingRow()
            .Matches(Guide.Split("\n## ").Single(text => text.StartsWith("Bitnami", StringComparison.Ordinal)));
        Assert.NotEmpty(rows);
        var settings = string.Join(',', rows.Select(row => $"{row.Groups["bitnami"]}=a"));
        var (code, output) = await Helm.RunAsync("template", "orders", Location, "--set", settings);
        Assert.NotEqual(0, code);
        Assert.All(rows, row =>
            Assert.Matches($@"\n  {Regex.Escape(row.Groups["bitnami"].Value)}: .*{row.Groups["replacement"]}", output)
        );
    }

    [Fact]
    public async Task Only_values_that_request_something_and_that_the_parent_does_not_read_are_reported()
    {
        using var parent = new ParentChart(
            Repository.Root,
            """
            etcd:
              parentValues: [prefix, service.port, auth.tls]
              prefix: /routes
              service: {port: 2379, type: NodePort}
              auth: {tls: {enabled: false}, rbac: {rootPassword: secret-value, existingSecret: ""} }
              persistence: {enabled: false}
              tolerations: []
              podLabels: {}
            """
        );
        var error = await ErrorAsync("", parent.Location);
        Assert.Equal(
            ["etcd.auth.rbac.rootPassword", "etcd.persistence.enabled", "etcd.service.type"],
            ReportedValue().Matches(error).Select(line => line.Groups[1].Value)
        );
        Assert.DoesNotContain("secret-value", error, StringComparison.Ordinal);
    }

    static async Task<JsonNode> SpecAsync(string values, string? chart = null) =>
        (await RenderAsync(values, chart)).OfKind("StoreCluster")["spec"]!;

    static string? NameOf(JsonObject manifest) => (string?)manifest["metadata"]!["name"];

    static void AssertJson(string expectedYaml, JsonNode? actual) =>
        Assert.True(JsonNode.DeepEquals(Yaml.Read<JsonObject>(expectedYaml), actual), $"{expectedYaml}\n{actual}");

    [GeneratedRegex(@"^\| `(?<bitnami>[\w.]+)`[^|]*\| (`(?<replacement>[\w.]+)`)?", RegexOptions.Multiline)]
    private static partial Regex MappingRow();

    [GeneratedRegex(@"^  (\S+): ", RegexOptions.Multiline)]
    private static partial Regex ReportedValue();
}
