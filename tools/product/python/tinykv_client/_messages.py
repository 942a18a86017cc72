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
    "bhgBIAEoCRIUCgxpc19kaXNrX2Z1bGwYZCABKAhiBnByb3RvMwqJJAoNa3ZycGNwYi5wcm90bxIHa3ZycGNwYhoNZXJy"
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
    "cxhkIAEoBCLyAQoPUHJld3JpdGVSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSJAoJbXV0"
    "YXRpb25zGAIgAygLMhEua3ZycGNwYi5NdXRhdGlvbhIUCgxwcmltYXJ5X2xvY2sYAyABKAwSFQoNc3RhcnRfdmVyc2lv"
    "bhgEIAEoBBIQCghsb2NrX3R0bBgFIAEoBBIRCglrZXlfY291bnQYZCABKA0SFQoNbWluX2NvbW1pdF90cxhlIAEoBBIY"
    "ChB1c2VfYXN5bmNfY29tbWl0GGYgASgIEhMKC3NlY29uZGFyaWVzGGcgAygMIqABChBQcmV3cml0ZVJlc3BvbnNlEiQK"
    "DHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIQoGZXJyb3JzGAIgAygLMhEua3ZycGNwYi5LZXlFcnJv"
    "chIWCg5jb21taXRfdmVyc2lvbhhkIAEoBBIVCg1taW5fY29tbWl0X3RzGGUgASgEEhQKDGlzX29ubHlfY29weRhmIAEo"
    "CCJvCg1Db21taXRSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSFQoNc3RhcnRfdmVyc2lv"
    "bhgCIAEoBBIMCgRrZXlzGAMgAygMEhYKDmNvbW1pdF92ZXJzaW9uGAQgASgEIm8KDkNvbW1pdFJlc3BvbnNlEiQKDHJl"
    "Z2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIAoFZXJyb3IYAiABKAsyES5rdnJwY3BiLktleUVycm9yEhUK"
    "DW1pbl9jb21taXRfdHMYZCABKAQifgoTVHhuSGVhcnRCZWF0UmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNw"
    "Yi5Db250ZXh0EhQKDHByaW1hcnlfbG9jaxgCIAEoDBIVCg1zdGFydF92ZXJzaW9uGAMgASgEEhcKD2FkdmlzZV9sb2Nr"
    "X3R0bBgEIAEoBCJwChRUeG5IZWFydEJlYXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVy"
    "cm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchIQCghsb2NrX3R0bBgDIAEoBCLcAQoVQ2hlY2tUeG5T"
    "dGF0dXNSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSEwoLcHJpbWFyeV9rZXkYAiABKAwS"
    "DwoHbG9ja190cxgDIAEoBBISCgpjdXJyZW50X3RzGAQgASgEEhQKDG1ldF9sb2NrX3R0bBhkIAEoBBIXCg9jYWxsZXJf"
    "c3RhcnRfdHMYZSABKAQSHAoUbWV0X3Blc3NpbWlzdGljX2xvY2sYZiABKAgSGQoRZm9yY2Vfc3luY19jb21taXQYZyAB"
    "KAgivgEKFkNoZWNrVHhuU3RhdHVzUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIQ"
    "Cghsb2NrX3R0bBgCIAEoBBIWCg5jb21taXRfdmVyc2lvbhgDIAEoBBIfCgZhY3Rpb24YBCABKA4yDy5rdnJwY3BiLkFj"
    "dGlvbhIgCgVlcnJvchhkIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISEQoJaXNfcHVzaGVkGGUgASgIIo4BChRCYXRjaFJv"
    "bGxiYWNrUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EhUKDXN0YXJ0X3ZlcnNpb24YAiAB"
    "KAQSDAoEa2V5cxgDIAMoDBISCgpoYXNfZmFpbGVkGG4gASgIEhoKEm9ubHlfaWZfaW5jb21wbGV0ZRhvIAEoCCKOAQoV"
    "QmF0Y2hSb2xsYmFja1Jlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIAoFZXJyb3IY"
    "AiABKAsyES5rdnJwY3BiLktleUVycm9yEhYKDmNvbW1pdF92ZXJzaW9uGG4gASgEEhUKDW1pbl9jb21taXRfdHMYbyAB"
    "KAQiZgoSUmVzb2x2ZUxvY2tSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSFQoNc3RhcnRf"
    "dmVyc2lvbhgCIAEoBBIWCg5jb21taXRfdmVyc2lvbhgDIAEoBCJdChNSZXNvbHZlTG9ja1Jlc3BvbnNlEiQKDHJlZ2lv"
    "bl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIAoFZXJyb3IYAiABKAsyES5rdnJwY3BiLktleUVycm9yInkKCEtl"
    "eUVycm9yEiEKBmxvY2tlZBgBIAEoCzIRLmt2cnBjcGIuTG9ja0luZm8SEQoJcmV0cnlhYmxlGAIgASgJEg0KBWFib3J0"
    "GAMgASgJEigKCGNvbmZsaWN0GAQgASgLMhYua3ZycGNwYi5Xcml0ZUNvbmZsaWN0In4KCExvY2tJbmZvEhQKDHByaW1h"
    "cnlfbG9jaxgBIAEoDBIUCgxsb2NrX3ZlcnNpb24YAiABKAQSCwoDa2V5GAMgASgMEhAKCGxvY2tfdHRsGAQgASgEEhUK"
    "DW1pbl9jb21taXRfdHMYZSABKAQSEAoIaXNfYXN5bmMYZiABKAgiVAoNV3JpdGVDb25mbGljdBIQCghzdGFydF90cxgB"
    "IAEoBBITCgtjb25mbGljdF90cxgCIAEoBBILCgNrZXkYAyABKAwSDwoHcHJpbWFyeRgEIAEoDCIUChJTdG9yZVN0YXR1"
    "c1JlcXVlc3QiggIKE1N0b3JlU3RhdHVzUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJv"
    "chINCgVlcnJvchgCIAEoCRISCgpjbHVzdGVyX2lkGAMgASgEEhAKCHN0b3JlX2lkGAQgASgEEh0KBnN0b3JlcxgFIAMo"
    "CzINLm1ldGFwYi5TdG9yZRIiCgVwZWVycxgGIAMoCzITLmt2cnBjcGIuUGVlclN0YXR1cxIPCgdzdG9wcGVkGAcgASgJ"
    "EhgKEGhhc190cmFuc2FjdGlvbnMYCCABKAgSIgoIZmluZGluZ3MYCSADKAsyEC5rdnJwY3BiLkZpbmRpbmciOwoHRmlu"
    "ZGluZxIPCgdwcm9ibGVtGAEgASgMEg4KBnJlbWVkeRgCIAEoCRIPCgdpc19ub3RlGAMgASgIIsEBCgpQZWVyU3RhdHVz"
    "Eh4KBnJlZ2lvbhgBIAEoCzIOLm1ldGFwYi5SZWdpb24SDAoEcm9sZRgCIAEoCRIMCgR0ZXJtGAMgASgEEhcKD2xlYWRl"
    "cl9zdG9yZV9pZBgEIAEoBBITCgtmaXJzdF9pbmRleBgFIAEoBBISCgpsYXN0X2luZGV4GAYgASgEEhEKCWNvbW1pdHRl"
    "ZBgHIAEoBBIPCgdhcHBsaWVkGAggASgEEhEKCWxhc3RfdGVybRgJIAEoBCpDCgdSYXdNb2RlEg4KClJhd1JlY29yZHMQ"
    "ABISCg5SYXdQbGFpbkJvdW5kcxABEhQKEFJhd0VuY29kZWRCb3VuZHMQAiouCgJPcBIHCgNQdXQQABIHCgNEZWwQARIM"
    "CghSb2xsYmFjaxACEggKBExvY2sQAypHCgZBY3Rpb24SDAoITm9BY3Rpb24QABIVChFUVExFeHBpcmVSb2xsYmFjaxAB"
    "EhgKFExvY2tOb3RFeGlzdFJvbGxiYWNrEAJiBnByb3RvMwpGChFjb3Byb2Nlc3Nvci5wcm90bxILY29wcm9jZXNzb3Ia"
    "DWVycm9ycGIucHJvdG8aDWt2cnBjcGIucHJvdG9iBnByb3RvMwrTDQoNa3ZleHRwYi5wcm90bxIHa3ZleHRwYhoNZXJy"
    "b3JwYi5wcm90bxoNa3ZycGNwYi5wcm90byJuChRSYXdQdXRXaXRoVFRMUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAu"
    "a3ZycGNwYi5Db250ZXh0EgsKA2tleRgCIAEoDBINCgV2YWx1ZRgDIAEoDBIKCgJjZhgEIAEoCRILCgN0dGwYBSABKAQi"
    "UQoTUmF3R2V0S2V5VFRMUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsKA2tleRgCIAEo"
    "DBIKCgJjZhgDIAEoCSJrChRSYXdHZXRLZXlUVExSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBi"
    "LkVycm9yEg0KBWVycm9yGAIgASgJEgsKA3R0bBgDIAEoBBIRCglub3RfZm91bmQYBCABKAgiqwEKDVJhd0NBU1JlcXVl"
    "c3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBILCgNrZXkYAiABKAwSDQoFdmFsdWUYAyABKAwSGgoS"
    "cHJldmlvdXNfbm90X2V4aXN0GAQgASgIEhYKDnByZXZpb3VzX3ZhbHVlGAUgASgMEgoKAmNmGAYgASgJEgsKA3R0bBgH"
    "IAEoBBIOCgZkZWxldGUYCCABKAgiigEKDlJhd0NBU1Jlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9y"
    "cGIuRXJyb3ISDQoFZXJyb3IYAiABKAkSDwoHc3VjY2VlZBgDIAEoCBIaChJwcmV2aW91c19ub3RfZXhpc3QYBCABKAgS"
    "FgoOcHJldmlvdXNfdmFsdWUYBSABKAwijAEKDkNoYW5nZXNSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3Bi"
    "LkNvbnRleHQSEQoJc3RhcnRfa2V5GAIgASgMEhUKDXN0YXJ0X3ZlcnNpb24YAyABKAQSDwoHZW5kX2tleRgEIAEoDBIN"
    "CgVhZnRlchgFIAEoBBINCgV1bnRpbBgGIAEoBCLFAQoPQ2hhbmdlc1Jlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEo"
    "CzIOLmVycm9ycGIuRXJyb3ISIAoFZXJyb3IYAiABKAsyES5rdnJwY3BiLktleUVycm9yEiAKB2NoYW5nZXMYAyADKAsy"
    "Dy5rdmV4dHBiLkNoYW5nZRIgCgVsb2NrcxgEIAMoCzIRLmt2cnBjcGIuTG9ja0luZm8SEAoIbmV4dF9rZXkYBSABKAwS"
    "FAoMbmV4dF92ZXJzaW9uGAYgASgEIksKBkNoYW5nZRILCgNrZXkYASABKAwSFgoOY29tbWl0X3ZlcnNpb24YAiABKAQS"
    "EgoFdmFsdWUYAyABKAxIAIgBAUIICgZfdmFsdWUiqQEKC0xvY2tSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJw"
    "Y3BiLkNvbnRleHQSCwoDa2V5GAIgASgMEhQKDHByaW1hcnlfbG9jaxgDIAEoDBIVCg1zdGFydF92ZXJzaW9uGAQgASgE"
    "EhAKCGxvY2tfdHRsGAUgASgEEhUKDWlzX2ZpcnN0X2xvY2sYBiABKAgSFAoMd2FpdF90aW1lb3V0GAcgASgDIsIBCgxM"
    "b2NrUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIgCgVlcnJvchgCIAEoCzIRLmt2"
    "cnBjcGIuS2V5RXJyb3ISDwoHaGVsZF9ieRgDIAEoBBIjCghkZWFkbG9jaxgEIAMoCzIRLmt2ZXh0cGIuTG9ja1dhaXQS"
    "EgoFdmFsdWUYBSABKAxIAIgBARIWCg5jb21taXRfdmVyc2lvbhgGIAEoBEIICgZfdmFsdWUiVgoITG9ja1dhaXQSDgoG"
    "d2FpdGVyGAEgASgEEg0KBW93bmVyGAIgASgEEgsKA2tleRgEIAEoDBILCgN0YWcYBSABKAwSEQoJd2FpdGVkX21zGAYg"
    "ASgEIroBCglDYWxsQmF0Y2gSCwoDaWRzGAEgAygEEg0KBWNvZGVzGAIgAygFEg0KBXNpemVzGAMgAygNEg4KBmJvZGll"
    "cxgEIAEoDCJyCgZNZXRob2QSCAoEUGluZxAAEgoKBlJhd0dldBABEgoKBlJhd1B1dBACEg0KCVJhd0RlbGV0ZRADEgkK"
    "BUt2R2V0EAQSDgoKS3ZQcmV3cml0ZRAFEgwKCEt2Q29tbWl0EAYSDgoKS3ZCYXRjaEdldBAHYgZwcm90bzMKSQoTcmFm"
    "dF9zZXJ2ZXJwYi5wcm90bxINcmFmdF9zZXJ2ZXJwYhoNZXJhZnRwYi5wcm90bxoMbWV0YXBiLnByb3RvYgZwcm90bzMK"
    "aAoOdGlueWt2cGIucHJvdG8SCHRpbnlrdnBiGhFjb3Byb2Nlc3Nvci5wcm90bxoNa3ZleHRwYi5wcm90bxoNa3ZycGNw"
    "Yi5wcm90bxoTcmFmdF9zZXJ2ZXJwYi5wcm90b2IGcHJvdG8z"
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
    use_async_commit: bool = DEFAULT
    secondaries: list[bytes] = DEFAULT


@_SCHEMA.message("kvrpcpb.PrewriteResponse")
class PrewriteResponse(Message):
    region_error: RegionError = DEFAULT
    errors: list[KeyProblem] = DEFAULT
    commit_version: int = DEFAULT
    min_commit_ts: int = DEFAULT
    is_only_copy: bool = DEFAULT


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
    force_sync_commit: bool = DEFAULT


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
    has_failed: bool = DEFAULT
    only_if_incomplete: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchRollbackResponse")
class BatchRollbackResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    commit_version: int = DEFAULT
    min_commit_ts: int = DEFAULT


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
    is_async: bool = DEFAULT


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
    BatchGetRequest, BatchGetResponse, 7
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
