using Amazon.Runtime;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Tests assuming an AWS IAM role with a pod's ServiceAccount token, without access keys in a Secret.
/// </summary>
public sealed class WebIdentityTests
{
    const string Response = """
        <AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
          <AssumeRoleWithWebIdentityResult>
            <Credentials>
              <AccessKeyId>ASIAKEY</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
              <SessionToken>session</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration>
            </Credentials>
          </AssumeRoleWithWebIdentityResult>
          <ResponseMetadata><RequestId>1</RequestId></ResponseMetadata>
        </AssumeRoleWithWebIdentityResponse>
        """;

    [Fact]
    public async Task The_mounted_token_is_exchanged_for_credentials()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var requestBody = "";
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var service = builder.Build();
        service.Run(async http =>
        {
            requestBody = await new StreamReader(http.Request.Body).ReadToEndAsync(cancellationToken);
            http.Response.ContentType = "text/xml";
            await http.Response.WriteAsync(Response, cancellationToken);
        });
        await service.StartAsync(cancellationToken);
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "the-token\n", cancellationToken);
        var variables = new Dictionary<string, string>
        {
            ["AWS_ROLE_ARN"] = "arn:aws:iam::1:role/backups",
            ["AWS_WEB_IDENTITY_TOKEN_FILE"] = file,
            ["AWS_ENDPOINT_URL_STS"] = service.Urls.First(),
        };
        AWSCredentials identity = WebIdentityCredentials.FromEnvironment(name => variables.GetValueOrDefault(name))!;
        var credentials = await identity.GetCredentialsAsync();
        File.Delete(file);
        Assert.Equal(
            ("ASIAKEY", "secret", "session"),
            (credentials.AccessKey, credentials.SecretKey, credentials.Token)
        );
        Assert.Contains("WebIdentityToken=the-token", requestBody, StringComparison.Ordinal);
        Assert.Null(WebIdentityCredentials.FromEnvironment(_ => null));
    }

    [Fact]
    public async Task Credentials_are_replaced_in_the_background_minutes_before_they_expire()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var mayRenew = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var expiring = Response.Replace(
            "2099-01-01T00:00:00Z",
            $"{DateTime.UtcNow.AddMinutes(4):s}Z",
            StringComparison.Ordinal
        );
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var service = builder.Build();
        service.Run(async http =>
        {
            var isRotated = (await http.Request.ReadFormAsync(cancellationToken))["WebIdentityToken"] == "rotated";
            if (isRotated)
                await mayRenew.Task.WaitAsync(cancellationToken);
            http.Response.ContentType = "text/xml";
            await http.Response.WriteAsync(
                isRotated ? Response.Replace("ASIAKEY", "ASIANEW", StringComparison.Ordinal) : expiring,
                cancellationToken
            );
        });
        await service.StartAsync(cancellationToken);
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "first", cancellationToken);
        using var identity = new WebIdentityCredentials(
            "arn:aws:iam::1:role/backups",
            file,
            "agent",
            new(service.Urls.First())
        );
        Assert.Equal("ASIAKEY", (await identity.GetCredentialsAsync()).AccessKey);

        await File.WriteAllTextAsync(file, "rotated", cancellationToken);
        Assert.Equal("ASIAKEY", (await identity.GetCredentialsAsync()).AccessKey);
        mayRenew.SetResult();
        await Wait.UntilAsync(
            async () => (await identity.GetCredentialsAsync()).AccessKey == "ASIANEW",
            TimeSpan.FromSeconds(30)
        );
        File.Delete(file);
    }
}
