/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A guest in one boot sector. Four times a second it increments a counter in
 * memory and in sector 1 of its disk, and prints "HOST RUN COUNT TICKS TWICE"
 * in hexadecimal on its serial port. The power button shuts it down.
 *
 * HOST is the first byte of the firmware file opt/host, which each QEMU reads
 * from its own host. RUN counts boots, and TICKS the increments since the last boot. TWICE is set
 * permanently if the sector differs from what this run wrote.
 */
#define RECORD		0x8000
#define HOST		(RECORD + 0)
#define RUN		(RECORD + 2)
#define COUNT		(RECORD + 4)
#define TICKS		(RECORD + 6)
#define TWICE		(RECORD + 8)
#define FIELDS		5

#define CR0_WP		0x10000
#define SERIAL		0x3f8
#define FW_SELECT	0x510
#define FW_DATA		0x511
#define FW_FILES	0x19
#define PM_STATUS	0x600
#define PM_ENABLE	0x602
#define PM_CONTROL	0x604
#define POWER_BUTTON	0x100
#define POWER_OFF	0x2000
#define DISK_READ	0x4200
#define DISK_WRITE	0x4300
#define IDE_COMMAND	0x1f7
#define IDE_FLUSH	0xe7
#define IDE_BUSY	0x80
#define IDE_ERROR	0x01

	.code16
	.globl _start
_start:	xor	%ax, %ax
	mov	%ax, %ds
	mov	%ax, %es
	mov	$PM_ENABLE, %dx
	mov	$POWER_BUTTON, %ax
	out	%ax, %dx
	mov	$DISK_READ, %ax
	call	disk
	incw	RUN
	movw	$0, TICKS

tick:	call	host
	mov	%ax, HOST
	incw	COUNT
	incw	TICKS
	mov	RUN, %eax		/* loads both RUN and COUNT */
	mov	%eax, left
	mov	$DISK_WRITE, %ax
	call	disk
	call	flush
	call	print
	mov	$4, %cx
	/*
	 * Without KVM, a live migration by QEMU 7.2 misses writes to pages that are already in the
	 * TLB, so the guest could resume with a stale stack or RECORD. Toggling CR0.WP empties the
	 * TLB. Toggle it as the last step before the wait, or a stack access would refill the TLB.
	 */
1:	mov	%cr0, %eax
	xor	$CR0_WP, %eax
	mov	%eax, %cr0
	sti
	hlt
	loop	1b
	mov	$PM_STATUS, %dx
	in	%dx, %ax
	test	$POWER_BUTTON, %ax
	jnz	off
	mov	$DISK_READ, %ax
	call	disk
	mov	left, %eax
	cmp	RUN, %eax
	je	tick
	movw	$1, TWICE
	jmp	tick

off:	mov	$PM_CONTROL, %dx
	mov	$POWER_OFF, %ax
	out	%ax, %dx
halt:	hlt
	jmp	halt

disk:	mov	$packet, %si
	mov	$0x80, %dl
	int	$0x13
	jc	halt
	ret

/* QEMU enables the write cache after a migration. The BIOS cannot flush, so use an IDE command. */
flush:	mov	$IDE_COMMAND, %dx
	mov	$IDE_FLUSH, %al
	out	%al, %dx
1:	in	%dx, %al
	test	$IDE_BUSY, %al
	jnz	1b
	test	$IDE_ERROR, %al
	jnz	halt
	ret

/*
 * Read HOST from fw_cfg. An entry of the fw_cfg file directory has 64 bytes, with the big-endian
 * key at offset 4 and the name at offset 8.
 */
host:	mov	$FW_FILES, %ax
	mov	$4, %cx
	call	select
1:	mov	$64, %cx
	call	read
	cmpl	$0x2f74706f, buffer + 8	/* "opt/" */
	jne	1b
	mov	buffer + 4, %ax
	xchg	%al, %ah
	mov	$1, %cx
	call	select
	movzbw	buffer, %ax
	sub	$'0', %al
	ret

select:	mov	$FW_SELECT, %dx
	out	%ax, %dx
read:	mov	$FW_DATA, %dx
	mov	$buffer, %di
	rep insb
	ret

print:	mov	$SERIAL, %dx
	mov	$RECORD, %si
1:	mov	(%si), %bx
	mov	$4, %cx
2:	rol	$4, %bx
	mov	%bl, %al
	and	$15, %al
	cmp	$10, %al
	jb	3f
	add	$'a' - '0' - 10, %al
3:	add	$'0', %al
	out	%al, %dx
	loop	2b
	mov	$' ', %al
	out	%al, %dx
	add	$2, %si
	cmp	$RECORD + 2 * FIELDS, %si
	jne	1b
	mov	$'\n', %al
	out	%al, %dx
	ret

packet:	.word	16, 1, RECORD, 0
	.quad	1
left:	.long	0
buffer:	.skip	64

	.org	510
	.word	0xaa55
