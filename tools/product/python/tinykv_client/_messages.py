"""The messages and calls of proto/. Do not edit: generate_messages.py writes them."""

from __future__ import annotations

from ._protobuf import DEFAULT, Message, Method, Schema

_SCHEMA = Schema(
    "CiAKDWVyYWZ0cGIucHJvdG8SB2VyYWZ0cGJiBnByb3RvMwrOBAoMbWV0YXBiLnByb3RvEgZtZXRhcGIicwoFU3RvcmUS"
    "CgoCaWQYASABKAQSDwoHYWRkcmVzcxgCIAEoCRIhCgVzdGF0ZRgDIAEoDjISLm1ldGFwYi5TdG9yZVN0YXRlEhAKCGxv"
    "Y2F0aW9uGGQgASgJEhgKEGZvcm1hdF9sZXZlbF9tYXgYZSABKA0iMAoLUmVnaW9uRXBvY2gSEAoIY29uZl92ZXIYASAB"
    "KAQSDwoHdmVyc2lvbhgCIAEoBCKeAQoGUmVnaW9uEgoKAmlkGAEgASgEEhEKCXN0YXJ0X2tleRgCIAEoDBIPCgdlbmRf"
    "a2V5GAMgASgMEikKDHJlZ2lvbl9lcG9jaBgEIAEoCzITLm1ldGFwYi5SZWdpb25FcG9jaBIbCgVwZWVycxgFIAMoCzIM"
    "Lm1ldGFwYi5QZWVyEhwKBW1lcmdlGGQgASgLMg0ubWV0YXBiLk1lcmdlInoKBU1lcmdlEhwKBGxlZnQYASABKAsyDi5t"
    "ZXRhcGIuUmVnaW9uEh0KBXJpZ2h0GAIgASgLMg4ubWV0YXBiLlJlZ2lvbhIeCgZtZXJnZWQYAyABKAsyDi5tZXRhcGIu"
    "UmVnaW9uEhQKDGlzX2NvbW1pdHRlZBgEIAEoCCI4CgRQZWVyEgoKAmlkGAEgASgEEhAKCHN0b3JlX2lkGAIgASgEEhIK"
    "CmlzX2xlYXJuZXIYZCABKAgqMAoKU3RvcmVTdGF0ZRIGCgJVcBAAEgsKB09mZmxpbmUQARINCglUb21ic3RvbmUQAmIG"
    "cHJvdG8zCpwUChFzY2hlZHVsZXJwYi5wcm90bxILc2NoZWR1bGVycGIaDWVyYWZ0cGIucHJvdG8aDG1ldGFwYi5wcm90"
    "byIjCg1SZXF1ZXN0SGVhZGVyEhIKCmNsdXN0ZXJfaWQYASABKAQiRwoOUmVzcG9uc2VIZWFkZXISEgoKY2x1c3Rlcl9p"
    "ZBgBIAEoBBIhCgVlcnJvchgCIAEoCzISLnNjaGVkdWxlcnBiLkVycm9yIj4KBUVycm9yEiQKBHR5cGUYASABKA4yFi5z"
    "Y2hlZHVsZXJwYi5FcnJvclR5cGUSDwoHbWVzc2FnZRgCIAEoCSI/ChFHZXRNZW1iZXJzUmVxdWVzdBIqCgZoZWFkZXIY"
    "ASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyIrYBChJHZXRNZW1iZXJzUmVzcG9uc2USKwoGaGVhZGVyGAEg"
    "ASgLMhsuc2NoZWR1bGVycGIuUmVzcG9uc2VIZWFkZXISJAoHbWVtYmVycxgCIAMoCzITLnNjaGVkdWxlcnBiLk1lbWJl"
    "chIjCgZsZWFkZXIYAyABKAsyEy5zY2hlZHVsZXJwYi5NZW1iZXISKAoLZXRjZF9sZWFkZXIYBCABKAsyEy5zY2hlZHVs"
    "ZXJwYi5NZW1iZXIiagoGTWVtYmVyEgwKBG5hbWUYASABKAkSEQoJbWVtYmVyX2lkGAIgASgEEhEKCXBlZXJfdXJscxgD"
    "IAMoCRITCgtjbGllbnRfdXJscxgEIAMoCRIXCg9sZWFkZXJfcHJpb3JpdHkYBSABKAUiRwoKVHNvUmVxdWVzdBIqCgZo"
    "ZWFkZXIYASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyEg0KBWNvdW50GAIgASgNInQKC1Rzb1Jlc3BvbnNl"
    "EisKBmhlYWRlchgBIAEoCzIbLnNjaGVkdWxlcnBiLlJlc3BvbnNlSGVhZGVyEg0KBWNvdW50GAIgASgNEikKCXRpbWVz"
    "dGFtcBgDIAEoCzIWLnNjaGVkdWxlcnBiLlRpbWVzdGFtcCIuCglUaW1lc3RhbXASEAoIcGh5c2ljYWwYASABKAMSDwoH"
    "bG9naWNhbBgCIAEoAyJjChNHZXRBbGxTdG9yZXNSZXF1ZXN0EioKBmhlYWRlchgBIAEoCzIaLnNjaGVkdWxlcnBiLlJl"
    "cXVlc3RIZWFkZXISIAoYZXhjbHVkZV90b21ic3RvbmVfc3RvcmVzGAIgASgIIo4BChRHZXRBbGxTdG9yZXNSZXNwb25z"
    "ZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJwYi5SZXNwb25zZUhlYWRlchIdCgZzdG9yZXMYAiADKAsyDS5tZXRh"
    "cGIuU3RvcmUSKgoIc3RhdHVzZXMYZCADKAsyGC5zY2hlZHVsZXJwYi5TdG9yZVN0YXR1cyJ0CgtTdG9yZVN0YXR1cxIm"
    "CgVzdGF0cxgBIAEoCzIXLnNjaGVkdWxlcnBiLlN0b3JlU3RhdHMSFgoOc2lsZW50X3NlY29uZHMYAiABKAQSFAoMbGVh"
    "ZGVyX2NvdW50GAMgASgNEg8KB2lzX2RlYWQYBCABKAgicwoSU2NhblJlZ2lvbnNSZXF1ZXN0EioKBmhlYWRlchgBIAEo"
    "CzIaLnNjaGVkdWxlcnBiLlJlcXVlc3RIZWFkZXISEQoJc3RhcnRfa2V5GAIgASgMEg0KBWxpbWl0GAMgASgFEg8KB2Vu"
    "ZF9rZXkYBCABKAwiggEKE1NjYW5SZWdpb25zUmVzcG9uc2USKwoGaGVhZGVyGAEgASgLMhsuc2NoZWR1bGVycGIuUmVz"
    "cG9uc2VIZWFkZXISHwoHcmVnaW9ucxgCIAMoCzIOLm1ldGFwYi5SZWdpb24SHQoHbGVhZGVycxgDIAMoCzIMLm1ldGFw"
    "Yi5QZWVyIs0ECgpTdG9yZVN0YXRzEhAKCHN0b3JlX2lkGAEgASgEEhAKCGNhcGFjaXR5GAIgASgEEhEKCWF2YWlsYWJs"
    "ZRgDIAEoBBIUCgxyZWdpb25fY291bnQYBCABKA0SGgoSc2VuZGluZ19zbmFwX2NvdW50GAUgASgNEhwKFHJlY2Vpdmlu"
    "Z19zbmFwX2NvdW50GAYgASgNEhIKCnN0YXJ0X3RpbWUYByABKA0SGwoTYXBwbHlpbmdfc25hcF9jb3VudBgIIAEoDRIP"
    "Cgdpc19idXN5GAkgASgIEhEKCXVzZWRfc2l6ZRgKIAEoBBIrCghpbnRlcnZhbBgPIAEoCzIZLnNjaGVkdWxlcnBiLlRp"
    "bWVJbnRlcnZhbBIrCgpjcHVfdXNhZ2VzGBAgAygLMhcuc2NoZWR1bGVycGIuUmVjb3JkUGFpchIuCg1yZWFkX2lvX3Jh"
    "dGVzGBEgAygLMhcuc2NoZWR1bGVycGIuUmVjb3JkUGFpchIvCg53cml0ZV9pb19yYXRlcxgSIAMoCzIXLnNjaGVkdWxl"
    "cnBiLlJlY29yZFBhaXISLQoMb3BfbGF0ZW5jaWVzGBMgAygLMhcuc2NoZWR1bGVycGIuUmVjb3JkUGFpchIbChNyZXF1"
    "ZXN0c19wZXJfc2Vjb25kGGQgASgEEhQKDHJlZ2lvbl9ieXRlcxhlIAEoBBIXCg9yZWdpb25fcmVxdWVzdHMYZiABKAQS"
    "EgoKaW5nZXN0aW9ucxhnIAEoBBITCgtpc19zdG9wcGluZxhuIAEoCEoECAsQDyI+CgxUaW1lSW50ZXJ2YWwSFwoPc3Rh"
    "cnRfdGltZXN0YW1wGAEgASgEEhUKDWVuZF90aW1lc3RhbXAYAiABKAQiKAoKUmVjb3JkUGFpchILCgNrZXkYASABKAkS"
    "DQoFdmFsdWUYAiABKAQihAEKGFVwZGF0ZUdDU2FmZVBvaW50UmVxdWVzdBIqCgZoZWFkZXIYASABKAsyGi5zY2hlZHVs"
    "ZXJwYi5SZXF1ZXN0SGVhZGVyEhIKCnNhZmVfcG9pbnQYAiABKAQSKAoEaG9sZBhkIAEoCzIaLnNjaGVkdWxlcnBiLlNh"
    "ZmVQb2ludEhvbGQiMQoNU2FmZVBvaW50SG9sZBIRCgl0aW1lc3RhbXAYASABKAQSDQoFdW50aWwYAiABKAQiYAoZVXBk"
    "YXRlR0NTYWZlUG9pbnRSZXNwb25zZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJwYi5SZXNwb25zZUhlYWRlchIW"
    "Cg5uZXdfc2FmZV9wb2ludBgCIAEoBCqVAQoJRXJyb3JUeXBlEgYKAk9LEAASCwoHVU5LTk9XThABEhQKEE5PVF9CT09U"
    "U1RSQVBQRUQQAhITCg9TVE9SRV9UT01CU1RPTkUQAxIYChRBTFJFQURZX0JPT1RTVFJBUFBFRBAEEhgKFElOQ09NUEFU"
    "SUJMRV9WRVJTSU9OEAUSFAoQUkVHSU9OX05PVF9GT1VORBAGYgZwcm90bzMKsgYKDWVycm9ycGIucHJvdG8SB2Vycm9y"
    "cGIaDG1ldGFwYi5wcm90byLsAgoFRXJyb3ISDwoHbWVzc2FnZRgBIAEoCRImCgpub3RfbGVhZGVyGAIgASgLMhIuZXJy"
    "b3JwYi5Ob3RMZWFkZXISMQoQcmVnaW9uX25vdF9mb3VuZBgDIAEoCzIXLmVycm9ycGIuUmVnaW9uTm90Rm91bmQSMgoR"
    "a2V5X25vdF9pbl9yZWdpb24YBCABKAsyFy5lcnJvcnBiLktleU5vdEluUmVnaW9uEi8KD2Vwb2NoX25vdF9tYXRjaBgF"
    "IAEoCzIWLmVycm9ycGIuRXBvY2hOb3RNYXRjaBIsCg1zdGFsZV9jb21tYW5kGAcgASgLMhUuZXJyb3JwYi5TdGFsZUNv"
    "bW1hbmQSLwoPc3RvcmVfbm90X21hdGNoGAggASgLMhYuZXJyb3JwYi5TdG9yZU5vdE1hdGNoEi0KDnNlcnZlcl9pc19i"
    "dXN5GGQgASgLMhUuZXJyb3JwYi5TZXJ2ZXJJc0J1c3lKBAgGEAciVAoJTm90TGVhZGVyEhEKCXJlZ2lvbl9pZBgBIAEo"
    "BBIcCgZsZWFkZXIYAiABKAsyDC5tZXRhcGIuUGVlchIWCg5sZWFkZXJfYWRkcmVzcxhkIAEoCSJCCg1TdG9yZU5vdE1h"
    "dGNoEhgKEHJlcXVlc3Rfc3RvcmVfaWQYASABKAQSFwoPYWN0dWFsX3N0b3JlX2lkGAIgASgEIiMKDlJlZ2lvbk5vdEZv"
    "dW5kEhEKCXJlZ2lvbl9pZBgBIAEoBCJUCg5LZXlOb3RJblJlZ2lvbhILCgNrZXkYASABKAwSEQoJcmVnaW9uX2lkGAIg"
    "ASgEEhEKCXN0YXJ0X2tleRgDIAEoDBIPCgdlbmRfa2V5GAQgASgMIjgKDUVwb2NoTm90TWF0Y2gSJwoPY3VycmVudF9y"
    "ZWdpb25zGAEgAygLMg4ubWV0YXBiLlJlZ2lvbiIOCgxTdGFsZUNvbW1hbmQiNAoMU2VydmVySXNCdXN5Eg4KBnJlYXNv"
    "bhgBIAEoCRIUCgxpc19kaXNrX2Z1bGwYZCABKAhiBnByb3RvMwqeIgoNa3ZycGNwYi5wcm90bxIHa3ZycGNwYhoNZXJy"
    "b3JwYi5wcm90bxoMbWV0YXBiLnByb3RvIrEBCgdDb250ZXh0EhEKCXJlZ2lvbl9pZBgBIAEoBBIpCgxyZWdpb25fZXBv"
    "Y2gYAiABKAsyEy5tZXRhcGIuUmVnaW9uRXBvY2gSGgoEcGVlchgDIAEoCzIMLm1ldGFwYi5QZWVyEgwKBHRlcm0YBSAB"
    "KAQSIgoIcmF3X21vZGUYbiABKA4yEC5rdnJwY3BiLlJhd01vZGUSFAoMcGFzc2VkX2xvY2tzGGQgAygESgQIBBAFIksK"
    "DVJhd0dldFJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBILCgNrZXkYAiABKAwSCgoCY2YY"
    "AyABKAkiZwoOUmF3R2V0UmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchINCgVlcnJv"
    "chgCIAEoCRINCgV2YWx1ZRgDIAEoDBIRCglub3RfZm91bmQYBCABKAgiWgoNUmF3UHV0UmVxdWVzdBIhCgdjb250ZXh0"
    "GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsKA2tleRgCIAEoDBINCgV2YWx1ZRgDIAEoDBIKCgJjZhgEIAEoCSJFCg5S"
    "YXdQdXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEg0KBWVycm9yGAIgASgJIk4K"
    "EFJhd0RlbGV0ZVJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBILCgNrZXkYAiABKAwSCgoC"
    "Y2YYAyABKAkiSAoRUmF3RGVsZXRlUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIN"
    "CgVlcnJvchgCIAEoCSKGAQoOUmF3U2NhblJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBIR"
    "CglzdGFydF9rZXkYAiABKAwSDQoFbGltaXQYAyABKA0SCgoCY2YYBCABKAkSEgoKcGFydGlhbF9vaxhkIAEoCBIPCgdl"
    "bmRfa2V5GGUgASgMIoQBCg9SYXdTY2FuUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJv"
    "chINCgVlcnJvchgCIAEoCRIcCgNrdnMYAyADKAsyDy5rdnJwY3BiLkt2UGFpchIMCgRtb3JlGGQgASgIEhAKCG5leHRf"
    "a2V5GGUgASgMIkYKBkt2UGFpchIgCgVlcnJvchgBIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISCwoDa2V5GAIgASgMEg0K"
    "BXZhbHVlGAMgASgMIk0KCkdldFJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBILCgNrZXkY"
    "AiABKAwSDwoHdmVyc2lvbhgDIAEoBCJ3CgtHZXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBi"
    "LkVycm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchINCgV2YWx1ZRgDIAEoDBIRCglub3RfZm91bmQY"
    "BCABKAgiUwoPQmF0Y2hHZXRSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSDAoEa2V5cxgC"
    "IAMoDBIPCgd2ZXJzaW9uGAMgASgEIlgKEEJhdGNoR2V0UmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJy"
    "b3JwYi5FcnJvchIeCgVwYWlycxgCIAMoCzIPLmt2cnBjcGIuS3ZQYWlyIoUBCgtTY2FuUmVxdWVzdBIhCgdjb250ZXh0"
    "GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EhEKCXN0YXJ0X2tleRgCIAEoDBINCgVsaW1pdBgDIAEoDRIPCgd2ZXJzaW9u"
    "GAQgASgEEg8KB2VuZF9rZXkYZCABKAwSDwoHcmV2ZXJzZRhlIAEoCCJUCgxTY2FuUmVzcG9uc2USJAoMcmVnaW9uX2Vy"
    "cm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIeCgVwYWlycxgCIAMoCzIPLmt2cnBjcGIuS3ZQYWlyIlYKCE11dGF0aW9u"
    "EhcKAm9wGAEgASgOMgsua3ZycGNwYi5PcBILCgNrZXkYAiABKAwSDQoFdmFsdWUYAyABKAwSFQoNZm9yX3VwZGF0ZV90"
    "cxhkIAEoBCLDAQoPUHJld3JpdGVSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSJAoJbXV0"
    "YXRpb25zGAIgAygLMhEua3ZycGNwYi5NdXRhdGlvbhIUCgxwcmltYXJ5X2xvY2sYAyABKAwSFQoNc3RhcnRfdmVyc2lv"
    "bhgEIAEoBBIQCghsb2NrX3R0bBgFIAEoBBIRCglrZXlfY291bnQYZCABKA0SFQoNbWluX2NvbW1pdF90cxhlIAEoBCJz"
    "ChBQcmV3cml0ZVJlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIQoGZXJyb3JzGAIg"
    "AygLMhEua3ZycGNwYi5LZXlFcnJvchIWCg5jb21taXRfdmVyc2lvbhhkIAEoBCJvCg1Db21taXRSZXF1ZXN0EiEKB2Nv"
    "bnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSFQoNc3RhcnRfdmVyc2lvbhgCIAEoBBIMCgRrZXlzGAMgAygMEhYK"
    "DmNvbW1pdF92ZXJzaW9uGAQgASgEIm8KDkNvbW1pdFJlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9y"
    "cGIuRXJyb3ISIAoFZXJyb3IYAiABKAsyES5rdnJwY3BiLktleUVycm9yEhUKDW1pbl9jb21taXRfdHMYZCABKAQifgoT"
    "VHhuSGVhcnRCZWF0UmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EhQKDHByaW1hcnlfbG9j"
    "axgCIAEoDBIVCg1zdGFydF92ZXJzaW9uGAMgASgEEhcKD2FkdmlzZV9sb2NrX3R0bBgEIAEoBCJwChRUeG5IZWFydEJl"
    "YXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiAKBWVycm9yGAIgASgLMhEua3Zy"
    "cGNwYi5LZXlFcnJvchIQCghsb2NrX3R0bBgDIAEoBCLBAQoVQ2hlY2tUeG5TdGF0dXNSZXF1ZXN0EiEKB2NvbnRleHQY"
    "ASABKAsyEC5rdnJwY3BiLkNvbnRleHQSEwoLcHJpbWFyeV9rZXkYAiABKAwSDwoHbG9ja190cxgDIAEoBBISCgpjdXJy"
    "ZW50X3RzGAQgASgEEhQKDG1ldF9sb2NrX3R0bBhkIAEoBBIXCg9jYWxsZXJfc3RhcnRfdHMYZSABKAQSHAoUbWV0X3Bl"
    "c3NpbWlzdGljX2xvY2sYZiABKAgivgEKFkNoZWNrVHhuU3RhdHVzUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgL"
    "Mg4uZXJyb3JwYi5FcnJvchIQCghsb2NrX3R0bBgCIAEoBBIWCg5jb21taXRfdmVyc2lvbhgDIAEoBBIfCgZhY3Rpb24Y"
    "BCABKA4yDy5rdnJwY3BiLkFjdGlvbhIgCgVlcnJvchhkIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISEQoJaXNfcHVzaGVk"
    "GGUgASgIIl4KFEJhdGNoUm9sbGJhY2tSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSFQoN"
    "c3RhcnRfdmVyc2lvbhgCIAEoBBIMCgRrZXlzGAMgAygMIl8KFUJhdGNoUm9sbGJhY2tSZXNwb25zZRIkCgxyZWdpb25f"
    "ZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvciJmChJSZXNv"
    "bHZlTG9ja1JlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBIVCg1zdGFydF92ZXJzaW9uGAIg"
    "ASgEEhYKDmNvbW1pdF92ZXJzaW9uGAMgASgEIl0KE1Jlc29sdmVMb2NrUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEg"
    "ASgLMg4uZXJyb3JwYi5FcnJvchIgCgVlcnJvchgCIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3IieQoIS2V5RXJyb3ISIQoG"
    "bG9ja2VkGAEgASgLMhEua3ZycGNwYi5Mb2NrSW5mbxIRCglyZXRyeWFibGUYAiABKAkSDQoFYWJvcnQYAyABKAkSKAoI"
    "Y29uZmxpY3QYBCABKAsyFi5rdnJwY3BiLldyaXRlQ29uZmxpY3QibAoITG9ja0luZm8SFAoMcHJpbWFyeV9sb2NrGAEg"
    "ASgMEhQKDGxvY2tfdmVyc2lvbhgCIAEoBBILCgNrZXkYAyABKAwSEAoIbG9ja190dGwYBCABKAQSFQoNbWluX2NvbW1p"
    "dF90cxhlIAEoBCJUCg1Xcml0ZUNvbmZsaWN0EhAKCHN0YXJ0X3RzGAEgASgEEhMKC2NvbmZsaWN0X3RzGAIgASgEEgsK"
    "A2tleRgDIAEoDBIPCgdwcmltYXJ5GAQgASgMIhQKElN0b3JlU3RhdHVzUmVxdWVzdCKCAgoTU3RvcmVTdGF0dXNSZXNw"
    "b25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEg0KBWVycm9yGAIgASgJEhIKCmNsdXN0ZXJf"
    "aWQYAyABKAQSEAoIc3RvcmVfaWQYBCABKAQSHQoGc3RvcmVzGAUgAygLMg0ubWV0YXBiLlN0b3JlEiIKBXBlZXJzGAYg"
    "AygLMhMua3ZycGNwYi5QZWVyU3RhdHVzEg8KB3N0b3BwZWQYByABKAkSGAoQaGFzX3RyYW5zYWN0aW9ucxgIIAEoCBIi"
    "CghmaW5kaW5ncxgJIAMoCzIQLmt2cnBjcGIuRmluZGluZyI7CgdGaW5kaW5nEg8KB3Byb2JsZW0YASABKAwSDgoGcmVt"
    "ZWR5GAIgASgJEg8KB2lzX25vdGUYAyABKAgiwQEKClBlZXJTdGF0dXMSHgoGcmVnaW9uGAEgASgLMg4ubWV0YXBiLlJl"
    "Z2lvbhIMCgRyb2xlGAIgASgJEgwKBHRlcm0YAyABKAQSFwoPbGVhZGVyX3N0b3JlX2lkGAQgASgEEhMKC2ZpcnN0X2lu"
    "ZGV4GAUgASgEEhIKCmxhc3RfaW5kZXgYBiABKAQSEQoJY29tbWl0dGVkGAcgASgEEg8KB2FwcGxpZWQYCCABKAQSEQoJ"
    "bGFzdF90ZXJtGAkgASgEKkMKB1Jhd01vZGUSDgoKUmF3UmVjb3JkcxAAEhIKDlJhd1BsYWluQm91bmRzEAESFAoQUmF3"
    "RW5jb2RlZEJvdW5kcxACKi4KAk9wEgcKA1B1dBAAEgcKA0RlbBABEgwKCFJvbGxiYWNrEAISCAoETG9jaxADKkcKBkFj"
    "dGlvbhIMCghOb0FjdGlvbhAAEhUKEVRUTEV4cGlyZVJvbGxiYWNrEAESGAoUTG9ja05vdEV4aXN0Um9sbGJhY2sQAmIG"
    "cHJvdG8zCkYKEWNvcHJvY2Vzc29yLnByb3RvEgtjb3Byb2Nlc3NvchoNZXJyb3JwYi5wcm90bxoNa3ZycGNwYi5wcm90"
    "b2IGcHJvdG8zCsMNCg1rdmV4dHBiLnByb3RvEgdrdmV4dHBiGg1lcnJvcnBiLnByb3RvGg1rdnJwY3BiLnByb3RvIm4K"
    "FFJhd1B1dFdpdGhUVExSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSCwoDa2V5GAIgASgM"
    "Eg0KBXZhbHVlGAMgASgMEgoKAmNmGAQgASgJEgsKA3R0bBgFIAEoBCJRChNSYXdHZXRLZXlUVExSZXF1ZXN0EiEKB2Nv"
    "bnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSCwoDa2V5GAIgASgMEgoKAmNmGAMgASgJImsKFFJhd0dldEtleVRU"
    "TFJlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISDQoFZXJyb3IYAiABKAkSCwoDdHRs"
    "GAMgASgEEhEKCW5vdF9mb3VuZBgEIAEoCCKrAQoNUmF3Q0FTUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNw"
    "Yi5Db250ZXh0EgsKA2tleRgCIAEoDBINCgV2YWx1ZRgDIAEoDBIaChJwcmV2aW91c19ub3RfZXhpc3QYBCABKAgSFgoO"
    "cHJldmlvdXNfdmFsdWUYBSABKAwSCgoCY2YYBiABKAkSCwoDdHRsGAcgASgEEg4KBmRlbGV0ZRgIIAEoCCKKAQoOUmF3"
    "Q0FTUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchINCgVlcnJvchgCIAEoCRIPCgdz"
    "dWNjZWVkGAMgASgIEhoKEnByZXZpb3VzX25vdF9leGlzdBgEIAEoCBIWCg5wcmV2aW91c192YWx1ZRgFIAEoDCKMAQoO"
    "Q2hhbmdlc1JlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBIRCglzdGFydF9rZXkYAiABKAwS"
    "FQoNc3RhcnRfdmVyc2lvbhgDIAEoBBIPCgdlbmRfa2V5GAQgASgMEg0KBWFmdGVyGAUgASgEEg0KBXVudGlsGAYgASgE"
    "IsUBCg9DaGFuZ2VzUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIgCgVlcnJvchgC"
    "IAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISIAoHY2hhbmdlcxgDIAMoCzIPLmt2ZXh0cGIuQ2hhbmdlEiAKBWxvY2tzGAQg"
    "AygLMhEua3ZycGNwYi5Mb2NrSW5mbxIQCghuZXh0X2tleRgFIAEoDBIUCgxuZXh0X3ZlcnNpb24YBiABKAQiSwoGQ2hh"
    "bmdlEgsKA2tleRgBIAEoDBIWCg5jb21taXRfdmVyc2lvbhgCIAEoBBISCgV2YWx1ZRgDIAEoDEgAiAEBQggKBl92YWx1"
    "ZSKpAQoLTG9ja1JlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBILCgNrZXkYAiABKAwSFAoM"
    "cHJpbWFyeV9sb2NrGAMgASgMEhUKDXN0YXJ0X3ZlcnNpb24YBCABKAQSEAoIbG9ja190dGwYBSABKAQSFQoNaXNfZmly"
    "c3RfbG9jaxgGIAEoCBIUCgx3YWl0X3RpbWVvdXQYByABKAMiwgEKDExvY2tSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IY"
    "ASABKAsyDi5lcnJvcnBiLkVycm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchIPCgdoZWxkX2J5GAMg"
    "ASgEEiMKCGRlYWRsb2NrGAQgAygLMhEua3ZleHRwYi5Mb2NrV2FpdBISCgV2YWx1ZRgFIAEoDEgAiAEBEhYKDmNvbW1p"
    "dF92ZXJzaW9uGAYgASgEQggKBl92YWx1ZSJWCghMb2NrV2FpdBIOCgZ3YWl0ZXIYASABKAQSDQoFb3duZXIYAiABKAQS"
    "CwoDa2V5GAQgASgMEgsKA3RhZxgFIAEoDBIRCgl3YWl0ZWRfbXMYBiABKAQiqgEKCUNhbGxCYXRjaBILCgNpZHMYASAD"
    "KAQSDQoFY29kZXMYAiADKAUSDQoFc2l6ZXMYAyADKA0SDgoGYm9kaWVzGAQgASgMImIKBk1ldGhvZBIICgRQaW5nEAAS"
    "CgoGUmF3R2V0EAESCgoGUmF3UHV0EAISDQoJUmF3RGVsZXRlEAMSCQoFS3ZHZXQQBBIOCgpLdlByZXdyaXRlEAUSDAoI"
    "S3ZDb21taXQQBmIGcHJvdG8zCkkKE3JhZnRfc2VydmVycGIucHJvdG8SDXJhZnRfc2VydmVycGIaDWVyYWZ0cGIucHJv"
    "dG8aDG1ldGFwYi5wcm90b2IGcHJvdG8zCmgKDnRpbnlrdnBiLnByb3RvEgh0aW55a3ZwYhoRY29wcm9jZXNzb3IucHJv"
    "dG8aDWt2ZXh0cGIucHJvdG8aDWt2cnBjcGIucHJvdG8aE3JhZnRfc2VydmVycGIucHJvdG9iBnByb3RvMw=="
)


@_SCHEMA.message("metapb.Store")
class Store(Message):
    id: int = DEFAULT
    address: str = DEFAULT
    state: int = DEFAULT
    location: str = DEFAULT
    format_level_max: int = DEFAULT


@_SCHEMA.message("metapb.RegionEpoch")
class RegionEpoch(Message):
    conf_ver: int = DEFAULT
    version: int = DEFAULT


@_SCHEMA.message("metapb.Region")
class Region(Message):
    id: int = DEFAULT
    start_key: bytes = DEFAULT
    end_key: bytes = DEFAULT
    region_epoch: RegionEpoch = DEFAULT
    peers: list[Peer] = DEFAULT
    merge: Merge = DEFAULT


@_SCHEMA.message("metapb.Merge")
class Merge(Message):
    left: Region = DEFAULT
    right: Region = DEFAULT
    merged: Region = DEFAULT
    is_committed: bool = DEFAULT


@_SCHEMA.message("metapb.Peer")
class Peer(Message):
    id: int = DEFAULT
    store_id: int = DEFAULT
    is_learner: bool = DEFAULT


@_SCHEMA.message("schedulerpb.RequestHeader")
class RequestHeader(Message):
    cluster_id: int = DEFAULT


@_SCHEMA.message("schedulerpb.ResponseHeader")
class ResponseHeader(Message):
    cluster_id: int = DEFAULT
    error: SchedulerError = DEFAULT


@_SCHEMA.message("schedulerpb.Error")
class SchedulerError(Message):
    type: int = DEFAULT
    message: str = DEFAULT


@_SCHEMA.message("schedulerpb.GetMembersRequest")
class GetMembersRequest(Message):
    header: RequestHeader = DEFAULT


@_SCHEMA.message("schedulerpb.GetMembersResponse")
class GetMembersResponse(Message):
    header: ResponseHeader = DEFAULT
    members: list[Member] = DEFAULT
    leader: Member = DEFAULT
    etcd_leader: Member = DEFAULT


@_SCHEMA.message("schedulerpb.Member")
class Member(Message):
    name: str = DEFAULT
    member_id: int = DEFAULT
    peer_urls: list[str] = DEFAULT
    client_urls: list[str] = DEFAULT
    leader_priority: int = DEFAULT


@_SCHEMA.message("schedulerpb.TsoRequest")
class TsoRequest(Message):
    header: RequestHeader = DEFAULT
    count: int = DEFAULT


@_SCHEMA.message("schedulerpb.TsoResponse")
class TsoResponse(Message):
    header: ResponseHeader = DEFAULT
    count: int = DEFAULT
    timestamp: Timestamp = DEFAULT


@_SCHEMA.message("schedulerpb.Timestamp")
class Timestamp(Message):
    physical: int = DEFAULT
    logical: int = DEFAULT


@_SCHEMA.message("schedulerpb.GetAllStoresRequest")
class GetAllStoresRequest(Message):
    header: RequestHeader = DEFAULT
    exclude_tombstone_stores: bool = DEFAULT


@_SCHEMA.message("schedulerpb.GetAllStoresResponse")
class GetAllStoresResponse(Message):
    header: ResponseHeader = DEFAULT
    stores: list[Store] = DEFAULT
    statuses: list[StoreStatus] = DEFAULT


@_SCHEMA.message("schedulerpb.StoreStatus")
class StoreStatus(Message):
    stats: StoreStats = DEFAULT
    silent_seconds: int = DEFAULT
    leader_count: int = DEFAULT
    is_dead: bool = DEFAULT


@_SCHEMA.message("schedulerpb.ScanRegionsRequest")
class ScanRegionsRequest(Message):
    header: RequestHeader = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("schedulerpb.ScanRegionsResponse")
class ScanRegionsResponse(Message):
    header: ResponseHeader = DEFAULT
    regions: list[Region] = DEFAULT
    leaders: list[Peer] = DEFAULT


@_SCHEMA.message("schedulerpb.StoreStats")
class StoreStats(Message):
    store_id: int = DEFAULT
    capacity: int = DEFAULT
    available: int = DEFAULT
    region_count: int = DEFAULT
    sending_snap_count: int = DEFAULT
    receiving_snap_count: int = DEFAULT
    start_time: int = DEFAULT
    applying_snap_count: int = DEFAULT
    is_busy: bool = DEFAULT
    used_size: int = DEFAULT
    interval: TimeInterval = DEFAULT
    cpu_usages: list[RecordPair] = DEFAULT
    read_io_rates: list[RecordPair] = DEFAULT
    write_io_rates: list[RecordPair] = DEFAULT
    op_latencies: list[RecordPair] = DEFAULT
    requests_per_second: int = DEFAULT
    region_bytes: int = DEFAULT
    region_requests: int = DEFAULT
    ingestions: int = DEFAULT
    is_stopping: bool = DEFAULT


@_SCHEMA.message("schedulerpb.TimeInterval")
class TimeInterval(Message):
    start_timestamp: int = DEFAULT
    end_timestamp: int = DEFAULT


@_SCHEMA.message("schedulerpb.RecordPair")
class RecordPair(Message):
    key: str = DEFAULT
    value: int = DEFAULT


@_SCHEMA.message("schedulerpb.UpdateGCSafePointRequest")
class UpdateGCSafePointRequest(Message):
    header: RequestHeader = DEFAULT
    safe_point: int = DEFAULT
    hold: SafePointHold = DEFAULT


@_SCHEMA.message("schedulerpb.SafePointHold")
class SafePointHold(Message):
    timestamp: int = DEFAULT
    until: int = DEFAULT


@_SCHEMA.message("schedulerpb.UpdateGCSafePointResponse")
class UpdateGCSafePointResponse(Message):
    header: ResponseHeader = DEFAULT
    new_safe_point: int = DEFAULT


@_SCHEMA.message("errorpb.Error")
class RegionError(Message):
    message: str = DEFAULT
    not_leader: NotLeader = DEFAULT
    region_not_found: RegionNotFound = DEFAULT
    key_not_in_region: KeyNotInRegion = DEFAULT
    epoch_not_match: EpochNotMatch = DEFAULT
    stale_command: StaleCommand = DEFAULT
    store_not_match: StoreNotMatch = DEFAULT
    server_is_busy: ServerIsBusy = DEFAULT


@_SCHEMA.message("errorpb.NotLeader")
class NotLeader(Message):
    region_id: int = DEFAULT
    leader: Peer = DEFAULT
    leader_address: str = DEFAULT


@_SCHEMA.message("errorpb.StoreNotMatch")
class StoreNotMatch(Message):
    request_store_id: int = DEFAULT
    actual_store_id: int = DEFAULT


@_SCHEMA.message("errorpb.RegionNotFound")
class RegionNotFound(Message):
    region_id: int = DEFAULT


@_SCHEMA.message("errorpb.KeyNotInRegion")
class KeyNotInRegion(Message):
    key: bytes = DEFAULT
    region_id: int = DEFAULT
    start_key: bytes = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("errorpb.EpochNotMatch")
class EpochNotMatch(Message):
    current_regions: list[Region] = DEFAULT


@_SCHEMA.message("errorpb.StaleCommand")
class StaleCommand(Message):
    pass


@_SCHEMA.message("errorpb.ServerIsBusy")
class ServerIsBusy(Message):
    reason: str = DEFAULT
    is_disk_full: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.Context")
class Context(Message):
    region_id: int = DEFAULT
    region_epoch: RegionEpoch = DEFAULT
    peer: Peer = DEFAULT
    term: int = DEFAULT
    raw_mode: int = DEFAULT
    passed_locks: list[int] = DEFAULT


@_SCHEMA.message("kvrpcpb.RawGetRequest")
class RawGetRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawGetResponse")
class RawGetResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    value: bytes = DEFAULT
    not_found: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.RawPutRequest")
class RawPutRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawPutResponse")
class RawPutResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawDeleteRequest")
class RawDeleteRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawDeleteResponse")
class RawDeleteResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawScanRequest")
class RawScanRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    cf: str = DEFAULT
    partial_ok: bool = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.RawScanResponse")
class RawScanResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    kvs: list[KvPair] = DEFAULT
    more: bool = DEFAULT
    next_key: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.KvPair")
class KvPair(Message):
    error: KeyProblem = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.GetRequest")
class GetRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.GetResponse")
class GetResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    value: bytes = DEFAULT
    not_found: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchGetRequest")
class BatchGetRequest(Message):
    context: Context = DEFAULT
    keys: list[bytes] = DEFAULT
    version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchGetResponse")
class BatchGetResponse(Message):
    region_error: RegionError = DEFAULT
    pairs: list[KvPair] = DEFAULT


@_SCHEMA.message("kvrpcpb.ScanRequest")
class ScanRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    version: int = DEFAULT
    end_key: bytes = DEFAULT
    reverse: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.ScanResponse")
class ScanResponse(Message):
    region_error: RegionError = DEFAULT
    pairs: list[KvPair] = DEFAULT


@_SCHEMA.message("kvrpcpb.Mutation")
class Mutation(Message):
    op: int = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    for_update_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.PrewriteRequest")
class PrewriteRequest(Message):
    context: Context = DEFAULT
    mutations: list[Mutation] = DEFAULT
    primary_lock: bytes = DEFAULT
    start_version: int = DEFAULT
    lock_ttl: int = DEFAULT
    key_count: int = DEFAULT
    min_commit_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.PrewriteResponse")
class PrewriteResponse(Message):
    region_error: RegionError = DEFAULT
    errors: list[KeyProblem] = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.CommitRequest")
class CommitRequest(Message):
    context: Context = DEFAULT
    start_version: int = DEFAULT
    keys: list[bytes] = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.CommitResponse")
class CommitResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    min_commit_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.TxnHeartBeatRequest")
class TxnHeartBeatRequest(Message):
    context: Context = DEFAULT
    primary_lock: bytes = DEFAULT
    start_version: int = DEFAULT
    advise_lock_ttl: int = DEFAULT


@_SCHEMA.message("kvrpcpb.TxnHeartBeatResponse")
class TxnHeartBeatResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    lock_ttl: int = DEFAULT


@_SCHEMA.message("kvrpcpb.CheckTxnStatusRequest")
class CheckTxnStatusRequest(Message):
    context: Context = DEFAULT
    primary_key: bytes = DEFAULT
    lock_ts: int = DEFAULT
    current_ts: int = DEFAULT
    met_lock_ttl: int = DEFAULT
    caller_start_ts: int = DEFAULT
    met_pessimistic_lock: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.CheckTxnStatusResponse")
class CheckTxnStatusResponse(Message):
    region_error: RegionError = DEFAULT
    lock_ttl: int = DEFAULT
    commit_version: int = DEFAULT
    action: int = DEFAULT
    error: KeyProblem = DEFAULT
    is_pushed: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchRollbackRequest")
class BatchRollbackRequest(Message):
    context: Context = DEFAULT
    start_version: int = DEFAULT
    keys: list[bytes] = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchRollbackResponse")
class BatchRollbackResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT


@_SCHEMA.message("kvrpcpb.ResolveLockRequest")
class ResolveLockRequest(Message):
    context: Context = DEFAULT
    start_version: int = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.ResolveLockResponse")
class ResolveLockResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT


@_SCHEMA.message("kvrpcpb.KeyError")
class KeyProblem(Message):
    locked: LockInfo = DEFAULT
    retryable: str = DEFAULT
    abort: str = DEFAULT
    conflict: WriteConflict = DEFAULT


@_SCHEMA.message("kvrpcpb.LockInfo")
class LockInfo(Message):
    primary_lock: bytes = DEFAULT
    lock_version: int = DEFAULT
    key: bytes = DEFAULT
    lock_ttl: int = DEFAULT
    min_commit_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.WriteConflict")
class WriteConflict(Message):
    start_ts: int = DEFAULT
    conflict_ts: int = DEFAULT
    key: bytes = DEFAULT
    primary: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.StoreStatusRequest")
class StoreStatusRequest(Message):
    pass


@_SCHEMA.message("kvrpcpb.StoreStatusResponse")
class StoreStatusResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    cluster_id: int = DEFAULT
    store_id: int = DEFAULT
    stores: list[Store] = DEFAULT
    peers: list[PeerStatus] = DEFAULT
    stopped: str = DEFAULT
    has_transactions: bool = DEFAULT
    findings: list[Finding] = DEFAULT


@_SCHEMA.message("kvrpcpb.Finding")
class Finding(Message):
    problem: bytes = DEFAULT
    remedy: str = DEFAULT
    is_note: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.PeerStatus")
class PeerStatus(Message):
    region: Region = DEFAULT
    role: str = DEFAULT
    term: int = DEFAULT
    leader_store_id: int = DEFAULT
    first_index: int = DEFAULT
    last_index: int = DEFAULT
    committed: int = DEFAULT
    applied: int = DEFAULT
    last_term: int = DEFAULT


@_SCHEMA.message("kvextpb.RawPutWithTTLRequest")
class RawPutWithTTLRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    cf: str = DEFAULT
    ttl: int = DEFAULT


@_SCHEMA.message("kvextpb.RawGetKeyTTLRequest")
class RawGetKeyTTLRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvextpb.RawGetKeyTTLResponse")
class RawGetKeyTTLResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    ttl: int = DEFAULT
    not_found: bool = DEFAULT


@_SCHEMA.message("kvextpb.RawCASRequest")
class RawCASRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    previous_not_exist: bool = DEFAULT
    previous_value: bytes = DEFAULT
    cf: str = DEFAULT
    ttl: int = DEFAULT
    delete: bool = DEFAULT


@_SCHEMA.message("kvextpb.RawCASResponse")
class RawCASResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    succeed: bool = DEFAULT
    previous_not_exist: bool = DEFAULT
    previous_value: bytes = DEFAULT


@_SCHEMA.message("kvextpb.ChangesRequest")
class ChangesRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    start_version: int = DEFAULT
    end_key: bytes = DEFAULT
    after: int = DEFAULT
    until: int = DEFAULT


@_SCHEMA.message("kvextpb.ChangesResponse")
class ChangesResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    changes: list[Change] = DEFAULT
    locks: list[LockInfo] = DEFAULT
    next_key: bytes = DEFAULT
    next_version: int = DEFAULT


@_SCHEMA.message("kvextpb.Change")
class Change(Message):
    key: bytes = DEFAULT
    commit_version: int = DEFAULT
    value: bytes = DEFAULT


@_SCHEMA.message("kvextpb.LockRequest")
class LockRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    primary_lock: bytes = DEFAULT
    start_version: int = DEFAULT
    lock_ttl: int = DEFAULT
    is_first_lock: bool = DEFAULT
    wait_timeout: int = DEFAULT


@_SCHEMA.message("kvextpb.LockResponse")
class LockResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    held_by: int = DEFAULT
    deadlock: list[LockWait] = DEFAULT
    value: bytes = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvextpb.LockWait")
class LockWait(Message):
    waiter: int = DEFAULT
    owner: int = DEFAULT
    key: bytes = DEFAULT
    tag: bytes = DEFAULT
    waited_ms: int = DEFAULT


@_SCHEMA.message("kvextpb.CallBatch")
class CallBatch(Message):
    ids: list[int] = DEFAULT
    codes: list[int] = DEFAULT
    sizes: list[int] = DEFAULT
    bodies: bytes = DEFAULT


RAW_MODE_RAW_RECORDS = 0
RAW_MODE_RAW_PLAIN_BOUNDS = 1
RAW_MODE_RAW_ENCODED_BOUNDS = 2
OP_PUT = 0
OP_DEL = 1
OP_ROLLBACK = 2
OP_LOCK = 3
GET_MEMBERS = Method(
    "/schedulerpb.Scheduler/GetMembers",
    GetMembersRequest, GetMembersResponse, None
)
TSO = Method(
    "/schedulerpb.Scheduler/Tso",
    TsoRequest, TsoResponse, None
)
GET_ALL_STORES = Method(
    "/schedulerpb.Scheduler/GetAllStores",
    GetAllStoresRequest, GetAllStoresResponse, None
)
SCAN_REGIONS = Method(
    "/schedulerpb.Scheduler/ScanRegions",
    ScanRegionsRequest, ScanRegionsResponse, None
)
UPDATE_GC_SAFE_POINT = Method(
    "/schedulerpb.Scheduler/UpdateGCSafePoint",
    UpdateGCSafePointRequest, UpdateGCSafePointResponse, None
)
RAW_GET = Method(
    "/tinykvpb.TinyKv/RawGet",
    RawGetRequest, RawGetResponse, 1
)
RAW_PUT = Method(
    "/tinykvpb.TinyKv/RawPut",
    RawPutRequest, RawPutResponse, 2
)
RAW_DELETE = Method(
    "/tinykvpb.TinyKv/RawDelete",
    RawDeleteRequest, RawDeleteResponse, 3
)
RAW_SCAN = Method(
    "/tinykvpb.TinyKv/RawScan",
    RawScanRequest, RawScanResponse, None
)
RAW_PUT_WITH_TTL = Method(
    "/tinykvpb.TinyKv/RawPutWithTTL",
    RawPutWithTTLRequest, RawPutResponse, None
)
RAW_GET_KEY_TTL = Method(
    "/tinykvpb.TinyKv/RawGetKeyTTL",
    RawGetKeyTTLRequest, RawGetKeyTTLResponse, None
)
RAW_COMPARE_AND_SWAP = Method(
    "/tinykvpb.TinyKv/RawCompareAndSwap",
    RawCASRequest, RawCASResponse, None
)
KV_GET = Method(
    "/tinykvpb.TinyKv/KvGet",
    GetRequest, GetResponse, 4
)
KV_BATCH_GET = Method(
    "/tinykvpb.TinyKv/KvBatchGet",
    BatchGetRequest, BatchGetResponse, None
)
KV_SCAN = Method(
    "/tinykvpb.TinyKv/KvScan",
    ScanRequest, ScanResponse, None
)
KV_CHANGES = Method(
    "/tinykvpb.TinyKv/KvChanges",
    ChangesRequest, ChangesResponse, None
)
KV_LOCK = Method(
    "/tinykvpb.TinyKv/KvLock",
    LockRequest, LockResponse, None
)
KV_PREWRITE = Method(
    "/tinykvpb.TinyKv/KvPrewrite",
    PrewriteRequest, PrewriteResponse, 5
)
KV_COMMIT = Method(
    "/tinykvpb.TinyKv/KvCommit",
    CommitRequest, CommitResponse, 6
)
KV_BATCH_ROLLBACK = Method(
    "/tinykvpb.TinyKv/KvBatchRollback",
    BatchRollbackRequest, BatchRollbackResponse, None
)
KV_CHECK_TXN_STATUS = Method(
    "/tinykvpb.TinyKv/KvCheckTxnStatus",
    CheckTxnStatusRequest, CheckTxnStatusResponse, None
)
KV_RESOLVE_LOCK = Method(
    "/tinykvpb.TinyKv/KvResolveLock",
    ResolveLockRequest, ResolveLockResponse, None
)
KV_TXN_HEART_BEAT = Method(
    "/tinykvpb.TinyKv/KvTxnHeartBeat",
    TxnHeartBeatRequest, TxnHeartBeatResponse, None
)
BATCH_CALLS = Method(
    "/tinykvpb.TinyKv/BatchCalls",
    CallBatch, CallBatch, None
)
STORE_STATUS = Method(
    "/tinykvpb.TinyKv/StoreStatus",
    StoreStatusRequest, StoreStatusResponse, None
)
